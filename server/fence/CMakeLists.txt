conclave_library(conclave-fence USES conclave-common Threads::Threads)
conclave_optimize_for_size(conclave-fence)

conclave_library(conclave-fence USES conclave-common Threads::Threads)

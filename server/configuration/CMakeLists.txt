conclave_library(conclave-configuration USES conclave-common PRIVATE_USES conclave-etcd-service conclave-files)

# With a sanitizer, g++ 12 reports uninitialized values inside <regex> that are none.
conclave_compile_alone(name_rules.cpp)
set_source_files_properties(name_rules.cpp PROPERTIES COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
conclave_optimize_for_size(conclave-configuration)

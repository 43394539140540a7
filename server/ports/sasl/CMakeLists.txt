conclave_library(conclave-sasl USES conclave-common conclave-configuration conclave-zookeeper-service Threads::Threads
    PRIVATE_USES conclave-kerberos conclave-ownership OpenSSL::Crypto ${CMAKE_DL_LIBS})

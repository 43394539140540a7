# The load of ../sections/logins.py.

add_executable(bench-logins main.cpp ../connection.cpp ../endpoint.cpp ../histogram.cpp ../tls_filter.cpp)
target_link_libraries(bench-logins PRIVATE conclave-common conclave-kerberos Threads::Threads ${CMAKE_DL_LIBS} OpenSSL::SSL
    conclave-warnings)

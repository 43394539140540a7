# Real processes on loopback, with real files: killed, filled, damaged and attacked. Python 3 of the standard library.

find_program(CONCLAVE_PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)

if(TARGET conclaved AND CONCLAVE_PYTHON3)
    # conclave_integration_test(NAME TIMEOUT_S): NAME_test.py, as the test integration-NAME
    function(conclave_integration_test name timeout_s)
        string(REPLACE "-" "_" script ${name})
        add_test(NAME integration-${name} COMMAND
            ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py $<TARGET_FILE:conclaved>)
        set_tests_properties(integration-${name} PROPERTIES LABELS integration TIMEOUT ${timeout_s})
    endfunction()

    conclave_integration_test(durability 300)
    conclave_integration_test(faults 400)
    conclave_integration_test(start 200)
    conclave_integration_test(hostile 400)
    conclave_integration_test(stalled-client 200)
    conclave_integration_test(four-letter-words 200)
    conclave_integration_test(ensemble 300)
    conclave_integration_test(reconfiguration 900)
    conclave_integration_test(ensemble-tls 400)
    conclave_integration_test(chaos 600)
    conclave_integration_test(partition 400)
    conclave_integration_test(disk-trouble 300)
    conclave_integration_test(cluster-script 200)
    conclave_integration_test(minority 300)
    conclave_integration_test(roles 300)
    conclave_integration_test(addresses 300)
    set_tests_properties(integration-addresses PROPERTIES SKIP_RETURN_CODE 77)
    conclave_integration_test(identity 300)
    conclave_integration_test(hostile-peer 300)
    conclave_integration_test(snapshot 300)
    conclave_integration_test(quarantine 400)
    conclave_integration_test(admin 300)
    conclave_integration_test(doctor 300)
    conclave_integration_test(backup 600)
    conclave_integration_test(keys 600)
    conclave_integration_test(upgrade 400)
    conclave_integration_test(data-places 300)
    conclave_integration_test(admin-ensemble 300)
    conclave_integration_test(audit 200)
    conclave_integration_test(etcd-port 300)
    conclave_integration_test(console 600)
    conclave_integration_test(console-ensemble 400)
    set_tests_properties(integration-console integration-console-ensemble PROPERTIES SKIP_RETURN_CODE 77
        ENVIRONMENT "CONCLAVE_SCREENSHOTS=${PROJECT_BINARY_DIR}/screenshots")

    if(TARGET conclave)
        conclave_integration_test(sasl 600)
        set_tests_properties(integration-sasl PROPERTIES SKIP_RETURN_CODE 77)
        conclave_integration_test(shell 300)
        conclave_integration_test(shell-guidance 300)
        conclave_integration_test(shell-subtree 300)
        conclave_integration_test(shell-terminal 300)
        set_tests_properties(integration-shell-terminal PROPERTIES SKIP_RETURN_CODE 77)
    endif()

    add_subdirectory(client)
    add_subdirectory(recipes)

    # What they measure of a server, or do to the machine, leaves no room for others.
    foreach(name hostile chaos disk-trouble)
        set_tests_properties(integration-${name} PROPERTIES RUN_SERIAL ON)
    endforeach()

    # It starts one server without a configuration, which takes the default port.
    set_tests_properties(integration-start PROPERTIES RESOURCE_LOCK default-port)
endif()

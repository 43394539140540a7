# Real processes on loopback, with real files: killed, filled, damaged and attacked. Python 3 of the standard library.

find_program(CONCLAVE_PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)

if(TARGET conclaved AND CONCLAVE_PYTHON3)
    # conclave_integration_test(NAME TIMEOUT_S): NAME_test.py, as the test integration-NAME
    function(conclave_integration_test name timeout_s)
        string(REPLACE "-" "_" script ${name})
        add_test(NAME integration-${name} COMMAND
            ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py $<TARGET_FILE:conclaved>)
        if(CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize") # the server is several times slower
            math(EXPR timeout_s "3 * ${timeout_s}")
        endif()
        set_tests_properties(integration-${name} PROPERTIES LABELS integration TIMEOUT ${timeout_s})
    endfunction()

    conclave_integration_test(durability 300)
    conclave_integration_test(faults 400)
    conclave_integration_test(start 200)
    conclave_integration_test(check 200)
    conclave_integration_test(service-manager 200)
    conclave_integration_test(hostile 400)
    conclave_integration_test(stalled-client 200)
    conclave_integration_test(orderly-stop 300)
    conclave_integration_test(four-letter-words 200)
    conclave_integration_test(ensemble 300)
    conclave_integration_test(reconfiguration 900)
    conclave_integration_test(ensemble-tls 400)
    conclave_integration_test(chaos 600)
    conclave_integration_test(partition 400)
    conclave_integration_test(disk-trouble 300)
    conclave_integration_test(full-disk 300)
    conclave_integration_test(power-cuts 600)
    add_test(NAME integration-power-cuts-many COMMAND
        ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/power_cuts_test.py $<TARGET_FILE:conclaved>)
    set_tests_properties(integration-power-cuts-many PROPERTIES LABELS full ENVIRONMENT CONCLAVE_TEST_CUTS=20 TIMEOUT 3600)
    set_tests_properties(integration-power-cuts integration-power-cuts-many PROPERTIES SKIP_RETURN_CODE 77)
    conclave_integration_test(cluster-script 200)
    conclave_integration_test(minority 300)
    conclave_integration_test(roles 300)
    conclave_integration_test(addresses 300)
    set_tests_properties(integration-addresses PROPERTIES SKIP_RETURN_CODE 77)
    conclave_integration_test(identity 300)
    conclave_integration_test(new-member 300)
    conclave_integration_test(hostile-peer 300)
    conclave_integration_test(snapshot 300)
    conclave_integration_test(large-store 300)
    conclave_integration_test(busy-checkpoints 300)
    conclave_integration_test(quarantine 400)
    conclave_integration_test(damage 400)
    add_test(NAME integration-damage-many COMMAND
        ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/damage_test.py $<TARGET_FILE:conclaved> OneOfThree)
    set_tests_properties(integration-damage-many PROPERTIES LABELS full ENVIRONMENT CONCLAVE_TEST_DAMAGES=10 TIMEOUT 3600)
    conclave_integration_test(admin 300)
    conclave_integration_test(doctor 300)
    conclave_integration_test(backup 600)
    conclave_integration_test(interrupted-backup 200)
    conclave_integration_test(keys 600)
    conclave_integration_test(etcd-users 300)
    conclave_integration_test(load 300)
    conclave_integration_test(earlier-data 200)
    conclave_integration_test(data-places 300)
    conclave_integration_test(old-data 300)
    conclave_integration_test(admin-ensemble 300)
    conclave_integration_test(admin-keys 300)
    conclave_integration_test(protections 300)
    conclave_integration_test(audit 200)
    conclave_integration_test(etcd-port 300)
    conclave_integration_test(etcd-program 300)
    conclave_integration_test(etcd-members 400)
    conclave_integration_test(etcd-directory 400)
    conclave_integration_test(first-start 400)
    conclave_integration_test(etcd-websocket 200)
    conclave_integration_test(etcd-origins 200)
    conclave_integration_test(etcd-large-json 200)
    conclave_integration_test(etcd-alerts 400)
    conclave_integration_test(budgets 200)
    conclave_integration_test(console 600)
    conclave_integration_test(console-ensemble 400)
    conclave_integration_test(console-keys 400)
    set_tests_properties(integration-console integration-console-ensemble integration-console-keys PROPERTIES SKIP_RETURN_CODE 77
        ENVIRONMENT "CONCLAVE_SCREENSHOTS=${PROJECT_BINARY_DIR}/screenshots")

    if(TARGET conclave)
        conclave_integration_test(sasl 600)
        set_tests_properties(integration-sasl PROPERTIES SKIP_RETURN_CODE 77)
        conclave_integration_test(scrub 300)
        conclave_integration_test(shell 300)
        conclave_integration_test(shell-budgets 300)
        conclave_integration_test(shell-guidance 300)
        conclave_integration_test(shell-keys 400)
        conclave_integration_test(shell-protections 300)
        conclave_integration_test(shell-subtree 300)
        conclave_integration_test(released-output 200)
        conclave_integration_test(shell-terminal 300)
        set_tests_properties(integration-shell-terminal PROPERTIES SKIP_RETURN_CODE 77)
    endif()

    # conclave_upgrade_test(RELEASE SCRIPT): with the programs of an earlier release
    function(conclave_upgrade_test release script)
        conclave_background_test(release-${release}-build upgrade ${PROJECT_SOURCE_DIR}/scripts/build-releases.sh ${release})
        set_tests_properties(release-${release}-build PROPERTIES FIXTURES_SETUP "release-${release};releases" COST 1002)
        add_test(NAME upgrade-${release} COMMAND
            ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py $<TARGET_FILE:conclaved>)
        set_tests_properties(upgrade-${release} PROPERTIES
            LABELS "upgrade;full" FIXTURES_REQUIRED release-${release} ENVIRONMENT CONCLAVE_RELEASE=${release} TIMEOUT 900)
    endfunction()

    conclave_upgrade_test(0.1.0 upgrade)
    conclave_upgrade_test(0.2.0 upgrade_keys)
    conclave_upgrade_test(0.3.0 upgrade_keys)
    conclave_integration_test(transcript 600)
    set_tests_properties(integration-transcript PROPERTIES LABELS "upgrade;full" FIXTURES_REQUIRED releases)

    conclave_fresh_test(integration-chaos-fresh 600 ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py $<TARGET_FILE:conclaved>
        ExactlyOnce AnythingGoes)

    add_subdirectory(client)
    add_subdirectory(recipes)

    # It measures the memory and the deadlines of a server under floods.
    set_tests_properties(integration-hostile PROPERTIES RUN_SERIAL ON)
    # They keep the election timeout of 1 s, which a stall of the machine can exceed (ensembles.py).
    set_tests_properties(integration-chaos integration-chaos-fresh integration-partition upgrade-0.1.0 upgrade-0.2.0
        PROPERTIES RUN_SERIAL ON)

    # It starts one server without a configuration, which takes the default port.
    set_tests_properties(integration-start PROPERTIES RESOURCE_LOCK default-port)
endif()

# Other people's clients, and the real server as the oracle. See README.md.

if(TARGET conclaved)
    # conclave_interop_test(NAME TIMEOUT_S SCRIPT argument...)
    function(conclave_interop_test name timeout_s script)
        add_test(NAME ${name} COMMAND ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
        set_tests_properties(${name} PROPERTIES LABELS interop TIMEOUT ${timeout_s})
    endfunction()

    set(scratch ${CMAKE_CURRENT_BINARY_DIR}/scratch)
    conclave_interop_test(differential 300 differential.py --conclaved $<TARGET_FILE:conclaved>)
    conclave_interop_test(differential-random 300 differential.py --conclaved $<TARGET_FILE:conclaved>
        --random --seed 1 --count 200)
    conclave_interop_test(differential-current 900 differential.py --conclaved $<TARGET_FILE:conclaved> --current)
    conclave_interop_test(differential-current-random 900 differential.py --conclaved $<TARGET_FILE:conclaved> --current
        --random --seed 1 --count 200)
    set_tests_properties(differential-current differential-current-random PROPERTIES LABELS "interop;full")
    foreach(suite zookeeper curator)
        conclave_interop_test(upstream-${suite} 5400
            upstream/upstream_test.py $<TARGET_FILE:conclaved> ${scratch}/upstream-${suite} ${suite})
        set_tests_properties(upstream-${suite} PROPERTIES LABELS "interop;full" RUN_SERIAL ON SKIP_RETURN_CODE 77)
    endforeach()
    conclave_interop_test(interop-kazoo 300 kazoo_test.py $<TARGET_FILE:conclaved> ${scratch}/kazoo)
    conclave_interop_test(interop-zkcli 300 zkcli_test.py $<TARGET_FILE:conclaved> ${scratch}/zkcli)
    if(TARGET conclave)
        conclave_interop_test(interop-shell 300
            shell_test.py $<TARGET_FILE:conclave> $<TARGET_FILE:conclaved> ${scratch}/shell)
        conclave_interop_test(interop-shell-zookeeper 300
            shell_test.py $<TARGET_FILE:conclave> zookeeper ${scratch}/shell-zookeeper)
        conclave_interop_test(interop-zookeeper-scripts 300
            zookeeper_scripts_test.py ${CMAKE_COMMAND} ${CMAKE_BINARY_DIR} ${scratch}/zookeeper-scripts)
        conclave_interop_test(interop-takeover 900 takeover/takeover_test.py $<TARGET_FILE:conclaved>)
        conclave_interop_test(interop-takeover-readiness 600 takeover/readiness_test.py $<TARGET_FILE:conclaved>)
        conclave_interop_test(interop-takeover-convert 900 takeover/convert_test.py $<TARGET_FILE:conclaved>)
        conclave_interop_test(interop-takeover-failures 900 takeover/failed_switch_test.py $<TARGET_FILE:conclaved>)
        set_tests_properties(interop-shell-zookeeper interop-zookeeper-scripts interop-takeover-convert PROPERTIES SKIP_RETURN_CODE 77)
    endif()
    conclave_interop_test(interop-tls 600 tls_test.py $<TARGET_FILE:conclaved> ${scratch}/tls)
    conclave_interop_test(interop-x509 600 x509_test.py $<TARGET_FILE:conclaved> ${scratch}/x509)
    conclave_interop_test(interop-c-client 300 c_client_test.py $<TARGET_FILE:conclaved> ${scratch}/c-client)
    conclave_interop_test(interop-curator 300 curator_test.py $<TARGET_FILE:conclaved> ${scratch}/curator)
    conclave_interop_test(interop-failover 400 failover_test.py $<TARGET_FILE:conclaved> ${scratch}/failover)
    conclave_interop_test(interop-import 600 import_test.py $<TARGET_FILE:conclaved>)
    set_tests_properties(interop-import PROPERTIES COST 100) # it is long, so it must not start last
    conclave_interop_test(interop-admin-server 300 admin_server_test.py $<TARGET_FILE:conclaved> ${scratch}/admin-server)
    conclave_interop_test(interop-audit 300 audit_test.py $<TARGET_FILE:conclaved> ${scratch}/audit)
    conclave_interop_test(interop-monitors 300 monitors_test.py $<TARGET_FILE:conclaved> ${scratch}/monitors)

    # The API for etcd clients (etcd/README.md).
    conclave_interop_test(etcd-differential 300 etcd/differential.py --conclaved $<TARGET_FILE:conclaved>)
    conclave_interop_test(etcd-differential-random 300 etcd/differential.py --conclaved $<TARGET_FILE:conclaved>
        --random --seed 1 --count 200 --seconds 60)
    conclave_fresh_test(etcd-differential-fresh 300 ${CMAKE_CURRENT_SOURCE_DIR}/etcd/differential.py
        --conclaved $<TARGET_FILE:conclaved> --random --count 200 --seconds 60)
    conclave_interop_test(etcd-etcdctl 300 etcd/etcdctl_test.py $<TARGET_FILE:conclaved> ${scratch}/etcdctl)
    conclave_interop_test(etcd-auth 300 etcd/auth_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-auth)
    set_tests_properties(etcd-auth PROPERTIES SKIP_RETURN_CODE 77)
    conclave_interop_test(etcd-python 300 etcd/python_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-python)
    set_tests_properties(etcd-differential etcd-differential-random etcd-etcdctl etcd-python PROPERTIES SKIP_RETURN_CODE 77)
    foreach(topic import mirror maintenance)
        conclave_interop_test(etcd-${topic} 600 etcd/${topic}_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-${topic})
        set_tests_properties(etcd-${topic} PROPERTIES SKIP_RETURN_CODE 77)
    endforeach()
    conclave_compiling_test(etcd-programs-build interop ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/etcd/build_etcd_programs.py)
    set_tests_properties(etcd-programs-build PROPERTIES FIXTURES_SETUP etcd-programs COST 1002 SKIP_RETURN_CODE 77)
    conclave_interop_test(etcd-snapshot 600 etcd/snapshot_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-snapshot)
    set_tests_properties(etcd-snapshot PROPERTIES LABELS "interop;full" FIXTURES_REQUIRED etcd-programs SKIP_RETURN_CODE 77)
    conclave_interop_test(etcd-exchange 600 etcd/exchange_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-exchange)
    set_tests_properties(etcd-exchange PROPERTIES LABELS "interop;full" FIXTURES_REQUIRED etcd-programs SKIP_RETURN_CODE 77)
    set_tests_properties(etcd-snapshot etcd-exchange PROPERTIES RUN_SERIAL ON) # their clusters have short election timeouts
    conclave_interop_test(load-shapes 900 load/differential.py $<TARGET_FILE_DIR:conclaved>)
    conclave_interop_test(load-differential 7200 load/differential.py $<TARGET_FILE_DIR:conclaved> --seeds 200)
    set_tests_properties(load-differential PROPERTIES LABELS "interop;full" FIXTURES_REQUIRED etcd-programs RUN_SERIAL ON)
    conclave_interop_test(etcd-flags 600 etcd/flags_test.py)
    conclave_interop_test(etcd-end-to-end 3600 etcd/end_to_end_test.py $<TARGET_FILE:etcd> ${scratch}/etcd-end-to-end)
    set_tests_properties(etcd-flags etcd-end-to-end PROPERTIES
        LABELS "interop;full" FIXTURES_REQUIRED etcd-programs SKIP_RETURN_CODE 77)
    set_tests_properties(etcd-end-to-end PROPERTIES RUN_SERIAL ON) # its tests have short timeouts
    conclave_interop_test(kubernetes-programs-install 1800 etcd/install_kubernetes_programs.py)
    set_tests_properties(kubernetes-programs-install PROPERTIES
        LABELS "interop;full" FIXTURES_SETUP kubernetes-programs COST 1002 SKIP_RETURN_CODE 77)
    conclave_interop_test(etcd-kubeadm 600 etcd/kubeadm_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-kubeadm)
    set_tests_properties(etcd-kubeadm PROPERTIES
        LABELS "interop;full" FIXTURES_REQUIRED "etcd-programs;kubernetes-programs" SKIP_RETURN_CODE 77)
    conclave_interop_test(etcd-kubernetes-tenants 600 etcd/kubernetes_tenants_test.py $<TARGET_FILE:conclaved>)
    set_tests_properties(etcd-kubernetes-tenants PROPERTIES
        LABELS "interop;full" FIXTURES_REQUIRED kubernetes-programs SKIP_RETURN_CODE 77)
    # Two at once would each compile the packages that they share.
    foreach(group client storage failover)
        conclave_interop_test(etcd-go-${group} 1500 etcd/go_test.py $<TARGET_FILE:conclaved> ${scratch}/etcd-go ${group})
        set_tests_properties(etcd-go-${group} PROPERTIES LABELS "interop;full" RESOURCE_LOCK go-cache SKIP_RETURN_CODE 77)
    endforeach()

    # Whole applications, and the test suites of other clients (applications/README.md). They have short timeouts of their own.
    foreach(name IN ITEMS clickhouse client-suites etcd-node hbase jetcd kafka kafka-takeover kafka-tenants node patroni pulsar solr tenant-load vault)
        string(REPLACE "-" "_" script ${name})
        conclave_interop_test(application-${name} 1800
            applications/${script}_test.py $<TARGET_FILE:conclaved> ${scratch}/application-${name})
        set_tests_properties(application-${name} PROPERTIES LABELS "application;full" PROCESSORS 2 SKIP_RETURN_CODE 77)
    endforeach()

    # The same tests inside a tenant, beside a neighbor that fills its quota (harness/tenants.py).
    function(conclave_tenant_test name script)
        conclave_interop_test(tenant-${name} 400 ${script} ${ARGN})
        set_tests_properties(tenant-${name} PROPERTIES ENVIRONMENT CONCLAVE_TEST_TENANT=1 SKIP_RETURN_CODE 77)
    endfunction()
    conclave_interop_test(tenant-load 200 tenant_load_test.py $<TARGET_FILE:conclaved>)
    conclave_tenant_test(differential differential.py --conclaved $<TARGET_FILE:conclaved>)
    conclave_tenant_test(etcd-differential etcd/differential.py --conclaved $<TARGET_FILE:conclaved>)
    foreach(script IN ITEMS kazoo c_client curator zkcli etcd/etcdctl etcd/python)
        string(REGEX REPLACE "[/_]" "-" name ${script})
        conclave_tenant_test(${name} ${script}_test.py $<TARGET_FILE:conclaved> ${scratch}/tenant-${name})
    endforeach()
    # Its other tests use TLS, where the certificate selects the tenant.
    conclave_tenant_test(etcd-auth etcd/auth_test.py $<TARGET_FILE:conclaved> ${scratch}/tenant-etcd-auth ComparedWithEtcd)

    set_tests_properties(interop-curator interop-admin-server interop-audit interop-monitors PROPERTIES SKIP_RETURN_CODE 77)
endif()

package external;

import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMethod;
import javassist.NotFoundException;
import javassist.bytecode.AnnotationsAttribute;
import javassist.bytecode.MethodInfo;
import javassist.bytecode.annotation.Annotation;
import javassist.expr.ExprEditor;
import javassist.expr.FieldAccess;
import javassist.expr.MethodCall;

/** Patch TESTS_JAR FOLDER: writes changed copies of classes. Every change to the tests is made here. */
public final class Patch {
    private static final String ZK = "org.apache.zookeeper.";
    private static final String CURATOR = "org.apache.curator.";
    private static final String PEER = ZK + "server.quorum.QuorumPeer";
    private static final Set<CtClass> OPENED = new HashSet<>();
    private static final KeyPair[] KEYS = new KeyPair[7];
    private static int keysTaken;

    private Patch() {}

    public static void main(String[] arguments) throws Exception {
        replaceStandaloneServer();
        replaceQuorumPeer();
        redirectRoleFields(arguments[0]);
        dropChecksInsideTheJvm();
        askForWatchesOverTheWire();
        orderRacingThreads();
        addAnnotationsOfJunit5(ZK + "EnforceAuthenticationTest");
        // Keys of 4096 bits would take minutes.
        method(ZK + "server.quorum.QuorumSSLTest", "createKeyPair").setBody("return external.Patch.nextKey();");
        method(ZK + "common.X509TestHelpers", "generateRSAKeyPair").setBody("return external.Patch.nextKey();");
        for (CtClass type : OPENED) {
            if (type.isModified()) {
                type.writeFile(arguments[1]);
            }
        }
    }

    public static synchronized KeyPair nextKey() throws NoSuchAlgorithmException {
        int index = keysTaken++ % KEYS.length;
        if (KEYS[index] == null) {
            KEYS[index] = KeyPairGenerator.getInstance("RSA").generateKeyPair();
        }
        return KEYS[index];
    }

    private static CtClass open(String name) throws NotFoundException {
        CtClass type = ClassPool.getDefault().get(name);
        OPENED.add(type);
        return type;
    }

    private static CtMethod method(String type, String name) throws NotFoundException {
        return open(type).getDeclaredMethod(name, new CtClass[0]);
    }

    private static void replaceStandaloneServer() throws Exception {
        method(ZK + "server.ServerCnxnFactory", "createFactory").setBody("return new external.Standalone();");
        method(ZK + "server.admin.AdminServerFactory", "createAdminServer")
                .setBody("return new " + ZK + "server.admin.DummyAdminServer();");
        method(ZK + "server.admin.JettyAdminServer", "start").setBody("{}");
        method(ZK + "server.ZooKeeperServerMain", "shutdown").insertAfter(
                "if (cnxnFactory != null && cnxnFactory.zkServer != null) cnxnFactory.zkServer.getZkShutdownHandler()"
                        + ".handle(" + ZK + "server.ZooKeeperServer$State.SHUTDOWN);");
        // A test that builds its own listener must not pass against a server inside the JVM.
        for (String kind : List.of("NIO", "Netty")) {
            method(ZK + "server." + kind + "ServerCnxnFactory", "start")
                    .setBody("throw external.Standalone.unsupported();");
        }
    }

    private static void replaceQuorumPeer() throws Exception {
        method(ZK + "server.quorum.QuorumPeerConfig", "backupOldConfig").setBody("{}");
        method(PEER, "start").setBody("{ external.Member.start(this, configFilename, cnxnFactory); super.start(); }");
        method(PEER, "run").setBody("external.Member.run(this);");
        method(PEER, "shutdown").setBody("{ running = false; external.Member.stop(this); }");
        method(PEER, "getPeerState").setBody("return external.Member.state(this);");
    }

    /** Tests find the leader by reading the fields `leader`, `follower` and `observer` of each QuorumPeer. */
    private static void redirectRoleFields(String testsJar) throws Exception {
        ExprEditor redirect = new ExprEditor() {
            @Override
            public void edit(FieldAccess field) throws CannotCompileException {
                if (field.isReader() && field.getClassName().equals(PEER)
                        && field.getFieldName().matches("leader|follower|observer")) {
                    field.replace("$_ = external.Member." + field.getFieldName() + "($0);");
                }
            }
        };
        try (JarFile jar = new JarFile(testsJar)) {
            for (JarEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().endsWith(".class")) {
                    CtClass test = open(entry.getName().replace(".class", "").replace('/', '.'));
                    if (test.getClassFile2().getConstPool().getClassNames().contains(PEER.replace('.', '/'))) {
                        test.instrument(redirect);
                    }
                }
            }
        }
    }

    /** The fixtures check JMX beans, and the quota tests end by reading a counter. */
    private static void dropChecksInsideTheJvm() throws Exception {
        for (CtMethod check : open(ZK + "test.JMXEnv").getDeclaredMethods()) {
            switch (check.getName()) {
                case "setUp", "tearDown", "dump", "ensureNone" -> check.setBody("{}");
                case "ensureBeanAttribute" -> check.setBody("return null;");
                case "ensureAll", "ensureOnly", "ensureParent" -> check.setBody("return new java.util.HashSet();");
                default -> { }
            }
        }
        open(ZK + "test.ZooKeeperQuotaTest").getDeclaredMethod("validateQuotaExceededMetrics").setBody("{}");
    }

    /** The test reads watches from the memory of the server. The request checkWatches gives the same answer. */
    private static void askForWatchesOverTheWire() throws Exception {
        open(ZK + "RemoveWatchesTest").getDeclaredMethod("isServerSessionWatcher").setBody(
                "return (zk1.getSessionId() == $1 ? zk1 : zk2).cnxn.submitRequest("
                        + "new " + ZK + "proto.RequestHeader(0, " + ZK + "ZooDefs$OpCode.checkWatches), "
                        + "new " + ZK + "proto.CheckWatchesRequest($2, $3.getIntValue()), null, null).getErr() == 0;");
    }

    private static void orderRacingThreads() throws Exception {
        for (String test : List.of("testAdd", "testAddAndRemove", "testAddAndRemoveWithEmptyList", "testAddAsync",
                "testBasicGetConfig", "testNewMembersWithEmptyList", "testRemoveWithChroot")) {
            replaceCalls(method(CURATOR + "framework.imps.TestReconfiguration", test), Map.of(
                    "configToConnectionString", "$_ = external.Races.expectedServers = $proceed($$);",
                    "getConnectionString", "$_ = external.Races.awaitServers($0);"));
        }
        replaceCalls(method(CURATOR + "framework.recipes.leader.TestLeaderLatch", "testCallbackNotifyLeader"), Map.of(
                "newSingleThreadExecutor", "$_ = external.Races.listeners = $proceed($$);",
                "await", "{ $proceed($$); external.Races.awaitListeners(); }"));
        replaceCalls(method(CURATOR + "framework.recipes.leader.TestLeaderSelector", "testErrorPolicies"),
                Map.of("start", "{ external.Races.awaitConnectionBeforeElection($0, changes); $proceed($$); }"));
        // The listener of testNoServerAtStart wakes the test before it has counted the election.
        replaceCalls(open(CURATOR + "framework.recipes.leader.TestLeaderLatch$15").getDeclaredMethod("isLeader"), Map.of(
                "countDown", "external.Races.elected = $0;",
                "incrementAndGet", "{ $_ = $proceed($$); external.Races.elected.countDown(); }"));
        // A test and a fixture start their clients before they add the listener that must see the connection.
        replaceCalls(method(CURATOR + "framework.recipes.cache.TestPathChildrenCache", "testParentContainerMissing"), Map.of(
                "start", "{ if (!external.Races.deferStart($0)) { $proceed($$); } }",
                "awaitLatch", "{ external.Races.unstarted.start(); $_ = $proceed($$); }"));
        CtMethod setup = method(CURATOR + "framework.imps.TestEnabledSessionExpiredState", "setup");
        replaceCalls(setup, Map.of("start", "{}"));
        setup.insertAfter("client.start();");
        replaceCalls(method(CURATOR + "TestRetryLoop", "testRetryForeverWithSessionFailed"),
                Map.of("getZooKeeper", "$_ = external.Races.keepFirst($proceed($$));"));
        replaceCalls(method(CURATOR + "framework.recipes.shared.TestSharedCount",
                "testDisconnectReconnectEventDoesNotFireValueWatcher"), Map.of(
                "start", "{ if (!external.Races.startAndAwaitListeners($0)) { $proceed($$); } }",
                "get", "{ $_ = $proceed($$); external.Races.CHANGE_COUNT.complete($0); }",
                "forPath", "{ $_ = $proceed($$); external.Races.awaitThirdChange(); }"));
        // This listener wakes the test, and then the recipe reports a change of its own, which the test does not expect yet.
        open(CURATOR + "framework.recipes.shared.TestSharedCount$5").getDeclaredMethod("stateChanged").insertAfter(
                "if ($2 == " + CURATOR + "framework.state.ConnectionState.RECONNECTED) { external.Races.CHANGE_COUNT.get(); }");
        replaceCalls(method(CURATOR + "framework.recipes.cache.TestTreeCache", "testKilledSession"), Map.of(
                "getZooKeeper", "$_ = external.Races.expiringHandle = $proceed($$);",
                "injectSessionExpiration", "external.Races.expireBeforeClose($0);"));
        replaceCalls(method(CURATOR + "framework.recipes.locks.TestInterProcessMutexBase", "testKilledSession"), Map.of(
                "getZooKeeper", "$_ = external.Races.expiringHandle = $proceed($$);",
                "injectSessionExpiration", "external.Races.expireWhileContenderWaits($0);"));
        // After an expiry, Curator clears its flag `isConnected`, opens a new handle and clears the flag again. If the new handle
        // connects in between, the flag stays wrong, and every later request waits for the whole connection timeout.
        replaceCalls(open(CURATOR + "ConnectionState").getDeclaredMethod("process"), Map.of(
                "set", "if (event.getState() != " + ZK + "Watcher$Event$KeeperState.Expired) { $proceed($$); }"));
        // The queue starts its next pass from its cache, which may still list an item that the queue has just deleted.
        open(CURATOR + "framework.recipes.queue.TestDistributedQueue$4").getDeclaredMethod("processWithLockSafety").insertAfter(
                "for (int i = 0; $_ && i < 5000 && getCache().getData().children.contains($1); i++) { Thread.sleep(1L); }");
        replaceCalls(method(CURATOR + "framework.recipes.queue.TestDistributedPriorityQueue",
                "testMinItemsBeforeRefresh"), Map.of(
                "builder", "$_ = external.Races.paceConsumer($proceed($$));",
                "put", "{ $proceed($$); String name = \"queue-\" + $0.priorityToString($2); "
                        + "while (!$0.getCache().getData().children.toString().contains(name)) { Thread.sleep(1L); } "
                        + "external.Races.LISTED_ITEMS.release(); }"));
        // This watcher takes a login for the loss of the connection, which its test may not have seen yet.
        open(ZK + "test.ClientBase$CountdownWatcher").getDeclaredMethod("process").insertBefore(
                "if ($1.getState() == " + ZK + "Watcher$Event$KeeperState.SaslAuthenticated) { return; }");
        // These watchers wake their test before they have recorded the event.
        for (String watcher : List.of("SessionTest$DupWatcher", "PersistentWatcherTest$1", "PersistentWatcherTest$2")) {
            CtMethod recording = open(ZK + "test." + watcher).getDeclaredMethod("process");
            replaceCalls(recording, Map.of("process", "{}"));
            recording.insertAfter("super.process($1);");
        }
        for (String test : List.of("testBasic", "testBasicInBackground")) {
            replaceCalls(method(CURATOR + "framework.imps.TestTtlNodes", test),
                    Map.of("checkExists", "{ external.Races.awaitExpiry($0); $_ = $proceed($$); }"));
        }
        // The owner must keep the lock until the other thread has timed out, but both wait for the same ten seconds.
        replaceCalls(open(CURATOR + "framework.recipes.locks.TestInterProcessMutexBase").getDeclaredMethod("bar"),
                Map.of("await", "$_ = $proceed(6L * $1, $2);"));
    }

    /** The keys are the names of the called methods. */
    private static void replaceCalls(CtMethod test, Map<String, String> replacements) throws CannotCompileException {
        test.instrument(new ExprEditor() {
            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                if (replacements.containsKey(call.getMethodName())) {
                    call.replace(replacements.get(call.getMethodName()));
                }
            }
        });
    }

    /** Run does not look for the annotations of JUnit 4. */
    private static void addAnnotationsOfJunit5(String type) throws NotFoundException {
        Map<String, String> successors = Map.of("Test", "Test", "Before", "BeforeEach", "After", "AfterEach");
        for (CtMethod method : open(type).getDeclaredMethods()) {
            MethodInfo info = method.getMethodInfo();
            successors.forEach((old, successor) -> {
                if (method.hasAnnotation("org.junit." + old)) {
                    ((AnnotationsAttribute) info.getAttribute(AnnotationsAttribute.visibleTag))
                            .addAnnotation(new Annotation("org.junit.jupiter.api." + successor, info.getConstPool()));
                }
            });
        }
    }
}

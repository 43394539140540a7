package external;

import java.util.Arrays;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.ensemble.EnsembleProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.zookeeper.Testable;
import org.apache.zookeeper.ZooKeeper;
import org.awaitility.Awaitility;

/** Orders the threads of Curator's tests that race with each other. Patch inserts the calls, and all assertions stay. */
public final class Races {
    public static final Semaphore LISTED_ITEMS = new Semaphore(0);
    public static final CompletableFuture<AtomicInteger> CHANGE_COUNT = new CompletableFuture<>();
    public static String expectedServers;
    public static ExecutorService listeners;
    public static ZooKeeper firstHandle;
    public static ZooKeeper expiringHandle;
    public static CountDownLatch elected;
    public static CuratorFramework unstarted;

    private Races() {}

    /** Returns true for a client, which the test then starts later. */
    public static boolean deferStart(Object started) {
        if (started instanceof CuratorFramework client) {
            unstarted = client;
            return true;
        }
        return false;
    }

    /** The test expects the connection before the leadership, but two threads report them. */
    public static void awaitConnectionBeforeElection(Object started, Collection<String> changes) {
        if (started instanceof LeaderSelector) {
            Awaitility.await().until(() -> changes.contains("CONNECTED"));
        }
    }

    /** The tracker reads the configuration in the background, so it may be later than the test's own read. */
    public static String awaitServers(EnsembleProvider provider) {
        return Awaitility.await().until(provider::getConnectionString, text -> text.split("/")[0].equals(expectedServers));
    }

    /** The last listener wakes the test while the call of notLeader is still queued behind it. */
    public static void awaitListeners() throws InterruptedException, ExecutionException {
        listeners.submit(() -> { }).get();
    }

    /** A recipe reports a change if it starts before the first connection event is delivered. Returns true for a client. */
    public static boolean startAndAwaitListeners(Object started) {
        if (started instanceof CuratorFramework client) {
            var notifier = new CompletableFuture<Thread>();
            client.getConnectionStateListenable().addListener((source, state) -> notifier.complete(Thread.currentThread()));
            client.start();
            Awaitility.await().until(() -> notifier.join().getState() == Thread.State.TIMED_WAITING);
            return true;
        }
        return false;
    }

    /** The watcher may send its read after the request with which the test flushes the queue. */
    public static void awaitThirdChange() {
        Awaitility.await().until(() -> CHANGE_COUNT.join().get() > 2);
    }

    /** The test allows 20 ms for a time to live of 10 ms, which is too little for a busy machine. */
    public static void awaitExpiry(CuratorFramework client) {
        Awaitility.await().until(() -> client.checkExists().forPath("/a/b/c") == null);
    }

    /** The event thread replaces an expired handle, and may do so before the test has used it. */
    public static ZooKeeper keepFirst(ZooKeeper handle) {
        if (firstHandle == null) {
            firstHandle = handle;
        }
        return firstHandle;
    }

    /**
     * The injection wakes the event thread before it marks the handle as closed. If that thread closes the handle in between,
     * the server ends the session at once, which the test does not expect. ZooKeeper.close takes the same monitor.
     */
    public static void expireBeforeClose(Testable injector) {
        synchronized (expiringHandle) {
            injector.injectSessionExpiration();
        }
    }

    /**
     * A contender waits forever if it sets its watch on the expired handle. So it must have set the watch before the injection,
     * and must learn of the expiry only when the handle is marked as closed.
     */
    public static void expireWhileContenderWaits(Testable injector) {
        Awaitility.await().until(() -> Thread.getAllStackTraces().values().stream().anyMatch(Races::waitsForLock));
        var eventThreadHeld = new CompletableFuture<Void>();
        var injected = new CompletableFuture<Void>();
        expiringHandle.sync("/", (code, path, context) -> {
            eventThreadHeld.complete(null);
            injected.join();
        }, null);
        eventThreadHeld.join();
        injector.injectSessionExpiration();
        injected.complete(null);
    }

    /**
     * The test counts the items that the consumer takes before an urgent one, but nothing holds the consumer back. So it starts
     * when the queue has listed the ten ordinary items, and pauses after the first until the queue has listed the urgent one.
     */
    public static <T> QueueBuilder<T> paceConsumer(QueueBuilder<T> builder) {
        return builder.threadFactory(loop -> new Thread(() -> {
            awaitListedItems(10);
            loop.run();
        })).executor(consumption -> {
            consumption.run();
            awaitListedItems(11);
        });
    }

    private static void awaitListedItems(int count) {
        LISTED_ITEMS.acquireUninterruptibly(count);
        LISTED_ITEMS.release(count);
    }

    private static boolean waitsForLock(StackTraceElement[] stack) {
        return Arrays.stream(stack).map(StackTraceElement::getClassName).dropWhile("java.lang.Object"::equals).limit(1)
                .anyMatch(caller -> caller.startsWith("org.apache.curator.framework.recipes.locks."))
                && stack[0].getMethodName().startsWith("wait");
    }
}

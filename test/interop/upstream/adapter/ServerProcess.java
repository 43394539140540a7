package external;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A server in its own process. The environment variable SERVER has its command, one word per line. In that command,
 * {conf} stands for the configuration file, and {flags} or {settings} for the system properties that the test has set:
 * as Java flags, or as flags of conclaved.
 */
public final class ServerProcess {
    static final Set<ServerProcess> RUNNING = ConcurrentHashMap.newKeySet();

    private static final AtomicInteger STARTS = new AtomicInteger();
    private static final String SERVER_PROPERTY =
            "(zookeeper|znode|jute|readonlymode)\\..*|java.security.(auth.login.config|krb5.conf)";
    // These are settings of clients, and the server lines that ZooKeeper's parser leaves among the properties.
    private static final String OTHER_PROPERTY = "zookeeper.(clientCnxnSocket|client.secure|sasl.client.*|jmx.*"
            + "|request.timeout|disableAutoWatchReset|(server|group|weight)[.].*)";
    private static final Set<Integer> EXPECTED_EXIT_CODES = Set.of(0, 128 + 9, 128 + 15);

    private final Process process;

    public ServerProcess(Map<?, ?> settings) throws IOException {
        this(writeConfiguration(settings));
    }

    ServerProcess(Path configuration) throws IOException {
        List<String> command = command(configuration);
        Path log = Path.of("server-" + STARTS.incrementAndGet() + ".log");
        Files.writeString(log, String.join("\n", Run.currentTest, command.toString(), Files.readString(configuration)));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        RUNNING.add(this);
    }

    static Path writeConfiguration(Map<?, ?> settings) throws IOException {
        StringBuilder text = new StringBuilder();
        settings.forEach((name, value) -> text.append(name + "=" + value + "\n"));
        return Files.writeString(Files.createTempDirectory("conf").resolve("zoo.cfg"), text);
    }

    private static List<String> command(Path configuration) {
        List<String> command = new ArrayList<>();
        for (String word : System.getenv("SERVER").split("\n")) {
            switch (word) {
                case "{conf}" -> command.add(configuration.toString());
                case "{flags}" -> serverProperties().forEach((name, value) -> command.add("-D" + name + "=" + value));
                case "{settings}" -> serverProperties().forEach(
                        (name, value) -> command.add("-D" + name.replaceFirst("^zookeeper\\.", "") + "=" + value));
                default -> command.add(word);
            }
        }
        return command;
    }

    private static Map<String, String> serverProperties() {
        Map<String, String> properties = new TreeMap<>();
        for (String name : System.getProperties().stringPropertyNames()) {
            if (name.matches(SERVER_PROPERTY) && !name.matches(OTHER_PROPERTY)) {
                properties.put(name, System.getProperty(name, ""));
            }
        }
        properties.putIfAbsent("zookeeper.admin.enableServer", "false");
        // Many of ZooKeeper's tests never start some members of a new ensemble.
        properties.putIfAbsent("zookeeper.bootstrapNeedsAllMembers", "false");
        return properties;
    }

    /** Returns the answer to srvr, or null if the port is closed. */
    static String srvr(InetSocketAddress address) {
        InetAddress host = address.getAddress();
        try (Socket socket = new Socket(host.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : host,
                address.getPort())) {
            socket.setSoTimeout(2000);
            socket.getOutputStream().write("srvr".getBytes());
            return new String(socket.getInputStream().readAllBytes());
        } catch (ConnectException closed) {
            return null;
        } catch (IOException noAnswer) {
            return "";
        }
    }

    /** Waits until the port is open and, if `mustServe` is set, until the server accepts sessions. */
    public void await(InetSocketAddress address, boolean mustServe) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (System.nanoTime() < deadline) {
            String answer = srvr(address);
            if (answer != null && (!mustServe || answer.contains("Mode: "))) {
                return;
            }
            if (process.waitFor(30, TimeUnit.MILLISECONDS)) {
                throw new IOException("the server has ended with code " + process.exitValue());
            }
        }
        throw new IOException("the server does not answer at " + address);
    }

    void awaitEnd() throws InterruptedException {
        process.waitFor();
    }

    public void stop() {
        process.destroy();
        finish();
    }

    public void kill() {
        process.destroyForcibly();
        finish();
    }

    private void finish() {
        if (process.onExit().completeOnTimeout(null, 20, TimeUnit.SECONDS).join() == null) {
            Run.report("CRASH", Run.currentTest, "a server has ignored SIGTERM for 20 s");
            process.destroyForcibly().onExit().join();
        }
        if (RUNNING.remove(this) && !EXPECTED_EXIT_CODES.contains(process.exitValue())) {
            boolean isSignal = process.exitValue() > 128;
            Run.report(isSignal ? "CRASH" : "NOTE", Run.currentTest, "a server has ended with " + process.exitValue());
        }
    }
}

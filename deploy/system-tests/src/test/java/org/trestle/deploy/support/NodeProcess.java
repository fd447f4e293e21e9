package org.trestle.deploy.support;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.sites.SitesBench;

/**
 * One node, running as a process of the distribution with its own data directory. Its timeouts are longer than the
 * defaults: shared test hosts can pause for seconds, which would expire a two-second lease and close every stream.
 */
public final class NodeProcess {
    /** The number of consecutive ports that a node uses. */
    public static final int PORTS = 7;

    /** A command prefix that restores the handling of SIGHUP, which a process would inherit as ignored under nohup. */
    public static final List<String> RESTORE_SIGHUP = List.of("env", "--default-signal=HUP");

    /** Limits only the heap, so that the launcher's collector and compilers apply. */
    public static final String SHIPPED_JAVA = "-Xmx192m";

    /** Halves the CPU time of a short test. It is not for tests of load, or for a published figure. */
    public static final String CHEAP_JAVA = SHIPPED_JAVA + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1";

    public static final Path DISTRIBUTION =
            prepared(Path.of(System.getProperty("trestle.distribution", "target/trestle"))
                    .toAbsolutePath());

    private static final Duration START_LIMIT = Duration.ofSeconds(180);
    private static final Pattern STATE = Pattern.compile("\"state\"\\s*:\\s*\"([^\"]*)\"");
    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(Process::destroyForcibly)));
    }

    private final Path directory;
    private final String name;
    private final String address;
    private final int base;
    private final List<String> wrapper;
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private volatile @Nullable Process process;
    private volatile Path distribution = DISTRIBUTION;
    private volatile String more = "";
    private volatile String java = SHIPPED_JAVA;
    private volatile String timeouts = "cluster { election = 2 s, lease = 10 s, submit = 30 s }";
    private volatile boolean isWitness;
    private volatile boolean listensOnAllAddresses;
    private volatile Consumer<String> listener = line -> {};

    /** @param base the client port, which is followed by the component, cluster, TURN, TURN TLS, shared and web ports */
    public NodeProcess(Path directory, String name, String address, int base, List<String> wrapper) {
        this.directory = directory;
        this.name = name;
        this.address = address;
        this.base = base;
        this.wrapper = List.copyOf(wrapper);
    }

    /**
     * Creates the class data archive, which saves two CPU seconds in each of over a hundred starts. A lock serializes
     * concurrent tests. Creating it takes as long as a dozen starts save, so the default tier runs without it.
     */
    private static Path prepared(Path distribution) {
        if (!Boolean.parseBoolean(System.getProperty("trestle.prepare", "true"))) {
            return distribution;
        }
        Path lock = distribution.resolveSibling("prepare.lock");
        try (FileChannel file = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock held = file.lock()) {
            if (held.isValid()) {
                Shell.run(distribution.resolve("bin/trestle").toString(), "prepare", "--quick", "--if-outdated");
            }
        } catch (IOException | InterruptedException failed) {
            throw new AssertionError("trestle prepare: " + failed.getMessage(), failed);
        }
        return distribution;
    }

    public String name() {
        return name;
    }

    public String address() {
        return address;
    }

    /** Returns the lines of the node's metrics. */
    public List<String> metrics() {
        try (InputStream in = URI.create("http://" + address() + ":" + sharedPort() + "/metrics")
                .toURL()
                .openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    public int clientPort() {
        return base;
    }

    public int componentPort() {
        return base + 1;
    }

    public int clusterPort() {
        return base + 2;
    }

    /** Returns the TURN port. The next port is for TURN over TLS. */
    public int turnPort() {
        return base + 3;
    }

    /** Returns the port that clients and the relay share. */
    public int sharedPort() {
        return base + 5;
    }

    public Path directory() {
        return directory;
    }

    /** Sets the distribution to run, from the next start. */
    public void useDistribution(Path other) {
        distribution = other;
    }

    /** Sets additional configuration, from the next start. */
    public void configure(String options) {
        more = options + "\n";
    }

    /** Uses the product's timeouts, from the next start. */
    public void useDefaultTimeouts() {
        timeouts = "";
    }

    /** Runs this node as a witness. It gets the JVM options of a real one, because they determine its memory. */
    public void makeWitness() {
        isWitness = true;
        java = SitesBench.WITNESS_JAVA_OPTIONS;
    }

    /** Omits {@code listen.address}, so that the node chooses its own addresses, from the next start. */
    public void listenOnAllAddresses() {
        listensOnAllAddresses = true;
    }

    boolean isWitness() {
        return isWitness;
    }

    /** Uses {@link #CHEAP_JAVA} in place of all earlier JVM options, from the next start. */
    public NodeProcess withCheapJava() {
        java = CHEAP_JAVA;
        return this;
    }

    /** Adds JVM options, from the next start. */
    public void java(String options) {
        java += " " + options;
    }

    /** Passes each log line to {@code to} as soon as the node writes it. */
    public void listen(Consumer<String> to) {
        listener = to;
    }

    public void start() throws IOException {
        Files.createDirectories(directory);
        Path config = directory.resolveSibling(name + ".conf");
        // A node in a network namespace has the default port to itself, and the first release lacks the option.
        boolean avoidsDefaultWebPort = address.startsWith("127.") && distribution.equals(DISTRIBUTION);
        Files.writeString(
                config,
                """
                trestle {
                  data = "%s"
                  node.name = %s
                  listen { %sclient = %d, component = %d, cluster = %d, shared = %d%s }
                  turn { port = %d, tls-port = %d, peers.loopback = true }
                  components.plain-networks = ["127.0.0.0/8", "10.0.0.0/8"]
                  %s
                  %s
                }
                """.formatted(
                                        directory,
                                        name,
                                        listensOnAllAddresses ? "" : "address = " + address + ", ",
                                        clientPort(),
                                        componentPort(),
                                        clusterPort(),
                                        sharedPort(),
                                        avoidsDefaultWebPort ? ", web = " + (base + 6) : "",
                                        turnPort(),
                                        turnPort() + 1,
                                        timeouts,
                                        isWitness ? "cluster.witness = true" : "")
                        + more);
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(List.of(distribution.resolve("bin/trestle").toString(), "run", "--config", config.toString()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("TRESTLE_JAVA_OPTS", java);
        Process started = builder.start();
        RUNNING.add(started);
        process = started;
        Thread pump = new Thread(() -> pump(started), name + "-output");
        pump.setDaemon(true);
        pump.start();
    }

    /** Waits until the console answers. */
    public void awaitConsole() {
        Await.untilTrue(START_LIMIT, () -> name + " responds; its log:\n" + tail(), () -> {
            if (!alive()) {
                throw new AssertionError(name + " ended:\n" + tail());
            }
            AdminSocket.Answer answer = tryCommand("xmpp", "cluster", "status");
            return answer != null && answer.succeeded();
        });
    }

    /** Returns whether the client and component ports are open. It reads the socket tables instead of connecting. */
    public boolean listens() {
        try {
            Path tables = Path.of("/proc", Long.toString(pid()), "net");
            String sockets = Files.readString(tables.resolve("tcp"))
                    + (Files.exists(tables.resolve("tcp6")) ? Files.readString(tables.resolve("tcp6")) : "");
            int host = ByteBuffer.wrap(InetAddress.getByName(address).getAddress())
                    .order(ByteOrder.nativeOrder())
                    .getInt();
            String local = listensOnAllAddresses ? " 0+" : "%08X".formatted(host);
            // A listening socket has no remote address, and the state 0A.
            return IntStream.of(clientPort(), componentPort())
                    .allMatch(port -> Pattern.compile("%s:%04X 0+:0000 0A".formatted(local, port))
                            .matcher(sockets)
                            .find());
        } catch (IOException ended) {
            return false;
        }
    }

    public boolean alive() {
        Process started = process;
        return started != null && started.isAlive();
    }

    /** Returns the ID of the process, which must have been started. */
    public long pid() {
        Process started = process;
        if (started == null) {
            throw new IllegalStateException(name + " is not running");
        }
        return started.pid();
    }

    /** Runs a console command. Returns null if the node does not answer. */
    public AdminSocket.@Nullable Answer tryCommand(String... words) {
        return AdminSocket.execute(directory, "", words);
    }

    /** Runs a console command that must succeed, and returns its output. */
    public String command(String... words) {
        return commandWithInput("", words);
    }

    /** Runs a command that lists cluster state, and retries while the node reports that its state may be stale. */
    public String list(String... words) {
        return Await.until(Await.TIMEOUT, () -> name + " lists up-to-date state: " + tryCommand(words), () -> {
            String output = command(words);
            // Older releases word the warning about stale data differently.
            return output.contains("showing its last known state") || output.contains("this is what it knew last")
                    ? null
                    : output;
        });
    }

    /** Like {@link #command}, with {@code input} as the command's standard input. */
    public String commandWithInput(String input, String... words) {
        AdminSocket.Answer answer = AdminSocket.execute(directory, input, words);
        if (answer == null || !answer.succeeded()) {
            throw new AssertionError(
                    name + "$ " + String.join(" ", words) + "\n" + (answer == null ? "no answer" : answer.text()));
        }
        return answer.text();
    }

    /** Returns the state that {@code xmpp cluster status} reports, or "GONE" if the node does not answer. */
    public String state() {
        AdminSocket.Answer answer = tryCommand("xmpp", "cluster", "status", "--json");
        Matcher state = STATE.matcher(answer == null ? "" : answer.text());
        return state.find() ? state.group(1) : "GONE";
    }

    /** Returns the matching log lines, in order. */
    public List<String> logged(String regex) {
        Pattern pattern = Pattern.compile(regex);
        return lines.stream().filter(line -> pattern.matcher(line).find()).toList();
    }

    public String awaitLogged(String regex, Duration limit) {
        return Await.until(limit, () -> name + " logs " + regex + "; its log:\n" + tail(), () -> {
            List<String> found = logged(regex);
            return found.isEmpty() ? null : found.get(found.size() - 1);
        });
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() throws InterruptedException {
        end(true);
    }

    /** Sends SIGTERM and waits for the process to exit. */
    public void stop() throws InterruptedException {
        end(false);
    }

    /** Pauses the process with SIGSTOP. */
    public void freeze() throws IOException, InterruptedException {
        signal("STOP");
    }

    public void thaw() throws IOException, InterruptedException {
        signal("CONT");
    }

    /** Sends SIGHUP, which makes the node reload its certificates. */
    public void hangUp() throws IOException, InterruptedException {
        signal("HUP");
    }

    public String tail() {
        int from = Math.max(0, lines.size() - 40);
        return String.join("\n", lines.subList(from, lines.size()));
    }

    private void end(boolean force) throws InterruptedException {
        Process started = process;
        if (started == null) {
            return;
        }
        if (force) {
            started.destroyForcibly();
        } else {
            started.destroy();
        }
        if (!started.waitFor(60, TimeUnit.SECONDS)) {
            started.destroyForcibly();
            throw new AssertionError(name + " does not exit:\n" + tail());
        }
        RUNNING.remove(started);
        process = null;
    }

    private void signal(String signal) throws IOException, InterruptedException {
        Shell.run(
                "sh",
                "-c",
                "kill -" + signal + " " + pid()); // Use the shell's builtin, because not every host has a kill program.
    }

    private void pump(Process started) {
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(started.getInputStream(), StandardCharsets.UTF_8))) {
            Path log = directory.resolveSibling(name + ".log");
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                lines.add(line);
                listener.accept(line);
                Files.writeString(log, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            }
        } catch (IOException ended) {
            lines.add("(output ended: " + ended.getMessage() + ")");
        }
    }

    @Override
    public String toString() {
        return name;
    }
}

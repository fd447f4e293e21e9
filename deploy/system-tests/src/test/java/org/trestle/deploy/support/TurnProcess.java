package org.trestle.deploy.support;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@code trestle turn} as a process on loopback addresses, with the user "bench", the password "secret" and one
 * shared key.
 */
public final class TurnProcess implements AutoCloseable {
    public static final String USER = "bench";
    public static final String PASSWORD = "secret";
    public static final String KEY = "a-shared-key-for-tests";

    private static final Duration START_LIMIT = Duration.ofSeconds(180);
    private static final Path IPV6_ADDRESSES = Path.of("/proc/net/if_inet6");
    private static final String IPV6_LOOPBACK = "00000000000000000000000000000001";

    private final Process process;
    private final int port;
    private final boolean ipv6;
    private final List<String> lines = new CopyOnWriteArrayList<>();

    private TurnProcess(Process process, int port, boolean ipv6) {
        this.process = process;
        this.port = port;
        this.ipv6 = ipv6;
    }

    public static TurnProcess start(Path directory) throws IOException {
        return start(directory, "");
    }

    /** Starts the relay with additional configuration. */
    public static TurnProcess start(Path directory, String more) throws IOException {
        int port = Ports.free(2, List.of("127.0.0.1"));
        boolean ipv6 =
                Files.exists(IPV6_ADDRESSES) && Files.readString(IPV6_ADDRESSES).contains(IPV6_LOOPBACK);
        int relayed = 34_000 + new Random().nextInt(100) * 200;
        Path config = Files.writeString(
                directory.resolve("turn.conf"),
                """
                trestle.turn {
                  listen = ["127.0.0.1"%s]
                  port = %d
                  tls-port = %d
                  relay-ports = "%d-%d"
                  users = ["%s:%s"]
                  keys = ["%s"]
                  peers.loopback = true
                }
                """.formatted(ipv6 ? ", \"::1\"" : "", port, port + 1, relayed, relayed + 199, USER, PASSWORD, KEY)
                        + more
                        + "\n");
        List<String> command = new ArrayList<>(NodeProcess.RESTORE_SIGHUP);
        command.addAll(List.of(
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(), "turn", "--config", config.toString()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("TRESTLE_JAVA_OPTS", NodeProcess.CHEAP_JAVA);
        TurnProcess started = new TurnProcess(builder.start(), port, ipv6);
        Thread pump = new Thread(started::pump, "turn-output");
        pump.setDaemon(true);
        pump.start();
        started.awaitLogged("READY");
        return started;
    }

    private void pump() {
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            reader.lines().forEach(lines::add);
        } catch (IOException | UncheckedIOException ended) {
            lines.add("(output ended: " + ended.getMessage() + ")");
        }
    }

    public void awaitLogged(String text) {
        Await.untilTrue(START_LIMIT, () -> "the relay logs " + text + "; its log:\n" + output(), () -> {
            boolean there = lines.stream().anyMatch(line -> line.contains(text));
            if (!there && !process.isAlive()) {
                throw new AssertionError("the relay exited:\n" + output());
            }
            return there;
        });
    }

    /** Sends SIGHUP, which makes the relay reload its certificate. */
    public void hangUp() throws IOException, InterruptedException {
        Shell.run("sh", "-c", "kill -HUP " + process.pid());
    }

    public String output() {
        return String.join("\n", lines);
    }

    public int port() {
        return port;
    }

    public int tlsPort() {
        return port + 1;
    }

    /** Returns whether the relay also has IPv6 relayed addresses. */
    public boolean ipv6() {
        return ipv6;
    }

    @Override
    public void close() throws Exception {
        process.destroy();
        if (!process.waitFor(60, TimeUnit.SECONDS)) {
            process.destroyForcibly();
        }
    }
}

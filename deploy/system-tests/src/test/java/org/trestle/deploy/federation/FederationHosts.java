package org.trestle.deploy.federation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Shell;

/**
 * One network namespace per host, joined by a bridge to which the test process is attached too. No host has a default route,
 * so no packet leaves the simulation. Every host resolves names through the host {@code dns}.
 */
final class FederationHosts implements AutoCloseable {
    private static final List<String> HOSTS = List.of("node1", "node2", "node3", "prosody", "ejabberd", "dns", "edge");
    private static final int TAIL_LINES = 30;

    private final Random random = new Random();
    private final String tag = "tf" + random.nextInt(10_000);
    private final String prefix = "10.224." + (1 + random.nextInt(250)) + ".";
    private final Path directory;
    private final Map<String, Process> processes = new LinkedHashMap<>();

    FederationHosts(Path directory) {
        this.directory = directory;
    }

    /** Creates the namespaces. Requires root. */
    void build() throws IOException, InterruptedException {
        Files.writeString(directory.resolve("resolv.conf"), "nameserver " + address("dns") + "\n");
        Shell.run("ip", "link", "add", tag, "up", "type", "bridge");
        Shell.run("ip", "address", "add", testAddress() + "/24", "dev", tag);
        for (String host : HOSTS) {
            Shell.run("ip", "netns", "add", tag + host);
            Shell.run("ip", "link", "add", link(host), "type", "veth", "peer", "name", "eth0", "netns", tag + host);
            Shell.run("ip", "link", "set", link(host), "master", tag, "up");
            Shell.run("ip", "-n", tag + host, "address", "add", address(host) + "/24", "dev", "eth0");
            Shell.run("ip", "-n", tag + host, "link", "set", "eth0", "up");
            Shell.run("ip", "-n", tag + host, "link", "set", "lo", "up");
        }
    }

    private String link(String host) {
        return tag + "v" + HOSTS.indexOf(host);
    }

    String address(String host) {
        return prefix + (HOSTS.indexOf(host) + 1);
    }

    String testAddress() {
        return prefix + "254";
    }

    String network() {
        return prefix + "0/24";
    }

    /** Returns the command line that runs a program on a host. */
    List<String> on(String host, List<String> command) {
        // "ip netns exec" creates a private mount namespace, so the mount is invisible to other processes.
        List<String> all = new ArrayList<>(List.of(
                "ip",
                "netns",
                "exec",
                tag + host,
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"",
                directory.resolve("resolv.conf").toString()));
        all.addAll(command);
        return all;
    }

    /** Starts the one program of a host. Its output goes to {@code HOST.log}. */
    void start(String host, List<String> command) throws IOException {
        processes.put(
                host,
                new ProcessBuilder(on(host, command))
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                directory.resolve(host + ".log").toFile()))
                        .start());
    }

    /** Waits until a host accepts or refuses connections on a port. */
    void awaitPort(String host, int port, boolean open) {
        Await.untilTrue(
                Await.TIMEOUT.multipliedBy(2),
                () -> host + (open ? " listens on " : " has closed ") + port + ":\n" + tail(host),
                () -> {
                    if (!Objects.requireNonNull(processes.get(host)).isAlive()) {
                        throw new AssertionError(host + " has exited:\n" + tail(host));
                    }
                    return listens(host, port) == open;
                });
    }

    boolean listens(String host, int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address(host), port), 2000);
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    String tail(String host) {
        try {
            List<String> lines = Files.readAllLines(directory.resolve(host + ".log"), StandardCharsets.ISO_8859_1);
            return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
        } catch (IOException missing) {
            return "(no log)";
        }
    }

    /** Sends SIGKILL to a host's program and its children. */
    void kill(String host) {
        Process process = processes.remove(host);
        if (process != null) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroyForcibly().onExit().join();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Sends SIGTERM to a host's program, without waiting for it. */
    void terminate(String host) {
        Objects.requireNonNull(processes.get(host)).destroy();
    }

    @Override
    public void close() throws IOException, InterruptedException {
        List.copyOf(processes.keySet()).forEach(this::kill);
        for (String host : HOSTS) {
            Shell.tryRun("ip", "link", "delete", link(host));
            Shell.tryRun("ip", "netns", "delete", tag + host);
        }
        Shell.tryRun("ip", "link", "delete", tag);
    }
}

package org.trestle.deploy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.trestle.deploy.install.SystemdMachines;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** The machines of a recovery drill, the receiver of their alarms, and the operator's safe for files. */
final class DrillMachines implements AutoCloseable {
    /** The number of the address that the test has in the machines' network. */
    static final int OPERATOR = 254;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final TestResources closing = new TestResources();
    private final List<String> notifications = new CopyOnWriteArrayList<>();
    private final Set<Integer> running = new TreeSet<>();
    private final Namespaces network;
    private final SystemdMachines machines;
    private final Path safe;
    private final HttpServer webhook;

    /** @param image the files that every new machine has */
    DrillMachines(Path scratch, Path image) throws IOException, InterruptedException {
        safe = Files.createDirectory(scratch.resolve("safe"));
        network = closing.add(Namespaces.open());
        machines = closing.add(new SystemdMachines(network, scratch, List.of(image)));
        webhook = HttpServer.create(new InetSocketAddress(address(OPERATOR), 0), 0);
        closing.add(() -> webhook.stop(0));
        webhook.createContext("/", exchange -> {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            boolean isSigned = exchange.getRequestHeaders().containsKey("X-Trestle-Signature");
            notifications.add((isSigned ? "signed " : "unsigned ") + body);
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        webhook.start();
    }

    String address(int node) {
        return network.address(node);
    }

    String webhookUrl() {
        return "http://" + address(OPERATOR) + ":" + webhook.getAddress().getPort() + "/hook-credential";
    }

    List<Integer> running() {
        return List.copyOf(running);
    }

    /** Boots new machines, whose nodes do not run yet. */
    void create(int... nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            network.add(node);
            machines.boot(node);
            running.add(node);
        }
    }

    /** Starts the nodes as a boot does, without waiting for them. */
    void start(int... nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            run(node, "systemctl is-enabled trestle && systemctl start --no-block trestle");
        }
    }

    void powerOff(int... nodes) throws InterruptedException {
        System.out.println("power failure of " + Arrays.toString(nodes));
        machines.powerOff(nodes);
        Arrays.stream(nodes).forEach(running::remove);
    }

    void powerOn(int... nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            machines.powerOn(node);
            running.add(node);
        }
        start(nodes);
    }

    /** Runs a command that must succeed, and returns its output. */
    String run(int node, String command) throws IOException, InterruptedException {
        return print(node, command, machines.run(node, command));
    }

    /** Runs a command that may fail, and returns its output. */
    String tryRun(int node, String command) throws IOException, InterruptedException {
        return print(node, command, machines.tryRun(node, command).text());
    }

    private static String print(int node, String command, String output) {
        System.out.println(LocalTime.now(ZoneOffset.UTC) + " node" + node + "# " + command + "\n" + output);
        return output;
    }

    /** Repeats a command until its output contains a match of the pattern, and returns that output. */
    String await(int node, String command, String regex) {
        Pattern pattern = Pattern.compile(regex);
        String[] last = {""};
        Await.untilTrue(TIMEOUT, () -> "node" + node + "# " + command + " shows " + regex + ":\n" + last[0], () -> {
            try {
                last[0] = machines.tryRun(node, command).text();
            } catch (IOException | InterruptedException failure) {
                throw new AssertionError(failure);
            }
            return pattern.matcher(last[0]).find();
        });
        return print(node, command, last[0]);
    }

    /** Copies a file from the root directory of a machine to the safe. */
    void save(int node, String name) throws IOException, InterruptedException {
        Shell.run("cp", machines.root(node).resolve(name).toString(), safe.toString());
    }

    /** Copies a file from the safe to the root directory of a machine. */
    void deliver(int node, String name) throws IOException, InterruptedException {
        Shell.run("cp", safe.resolve(name).toString(), machines.root(node).toString());
    }

    void forgetNotifications() {
        notifications.clear();
    }

    /** Waits for a signed notification that contains all these texts. */
    void awaitNotification(String... texts) {
        Await.untilTrue(
                TIMEOUT,
                () -> "the webhook receives " + Arrays.toString(texts) + ":\n" + String.join("\n", notifications),
                () -> notifications.stream()
                        .anyMatch(each -> each.startsWith("signed ")
                                && Arrays.stream(texts).allMatch(each::contains)));
    }

    @Override
    public void close() throws IOException, InterruptedException {
        try {
            for (int node : running) {
                tryRun(node, "journalctl --unit trestle --unit trestle-bridge --output cat --lines 200");
            }
            powerOff(running.stream().mapToInt(Integer::intValue).toArray());
        } finally {
            closing.close();
        }
    }
}

package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** Three minimal Debian machines with systemd, needrestart and Docker's bridge, and without Java. */
public final class SystemdMachines implements AutoCloseable {
    public static final List<Integer> ALL = List.of(1, 2, 3);

    /** The command prefix that keeps the variables of this host out of a machine. */
    static final List<String> ENVIRONMENT =
            List.of("env", "-i", "-C", "/", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive");

    /** Stands for an update of Java: it changes the build's name, makes jspawnhelper unusable, and runs the package's trigger. */
    static final String UPDATE_JAVA = """
            cd "$(dirname "$(readlink -f /usr/bin/java)")/.." &&
            sed -i 's/^JAVA_RUNTIME_VERSION="[^"]*/&.1/' release &&
            echo 'This helper refuses the processes of the former Java.' >lib/helper && mv lib/helper lib/jspawnhelper &&
            dpkg-trigger --by-package=trestle /usr/lib/jvm && dpkg --triggers-only --pending""";

    private record Machine(Path root, SystemdContainer container) {}

    private final Namespaces network;
    private final Path scratch;
    private final List<Path> images;
    private final Map<Integer, Machine> machines = new HashMap<>();
    private final Map<Integer, TestResources> resources = new HashMap<>();

    public SystemdMachines(Namespaces network, Path scratch) {
        this(network, scratch, List.of());
    }

    /** @param images results of {@link #toImage}, whose files every new machine has */
    public SystemdMachines(Namespaces network, Path scratch, List<Path> images) {
        this.images = images;
        this.network = network;
        this.scratch = scratch;
    }

    public void bootAll() throws IOException, InterruptedException {
        for (int node : ALL) {
            network.addDockerBridge(node);
            network.addDefaultRoute(node);
            boot(node);
        }
    }

    /** Kills a machine's node without warning, and discards the machine. */
    void destroy(int node) throws IOException, InterruptedException {
        run(node, "systemctl kill --signal=KILL trestle");
        machines.remove(node);
        resources.remove(node).close();
    }

    boolean exists(int node) {
        return machines.containsKey(node);
    }

    /** Boots an empty machine, with the name and address that belong to this number. */
    public void boot(int node) throws IOException, InterruptedException {
        boot(node, createDisk(node, "node" + node));
    }

    /** Creates the disk of an empty machine with this host name, and returns its root directory. */
    public Path createDisk(int node, String name) throws IOException, InterruptedException {
        TestResources closing = new TestResources();
        resources.put(node, closing);
        Path root = RootOverlay.mount(Files.createTempDirectory(scratch, name), closing, images);
        Files.writeString(root.resolve("etc/hostname"), name + "\n");
        Files.writeString(root.resolve("etc/hosts"), "127.0.0.1 localhost\n127.0.1.1 " + name + "\n");
        return root;
    }

    /** Boots a machine from the result of {@link #createDisk}. */
    public void boot(int node, Path root) throws IOException {
        SystemdContainer container =
                SystemdContainer.boot(root, scratch.resolve("node" + node + ".log"), network.path(node));
        assumeTrue(container != null, "systemd does not start in a container here");
        machines.put(node, new Machine(root, resources.get(node).add(container)));
    }

    /** Ends all processes of these machines without a shutdown. Their disks keep every write, even if it was not flushed. */
    public void powerOff(int... nodes) throws InterruptedException {
        for (int node : nodes) {
            machines.get(node).container().cutPower();
        }
        for (int node : nodes) {
            machines.get(node).container().awaitEnd();
        }
    }

    /** Cuts the power of these machines, and discards them. */
    public void discard(int... nodes) throws InterruptedException {
        powerOff(nodes);
        for (int node : nodes) {
            machines.remove(node);
            resources.remove(node).close();
        }
    }

    /** Boots a machine again from its disk. As after the first boot, no service starts by itself. */
    public void powerOn(int node) throws IOException {
        boot(node, root(node));
    }

    /** Shuts a machine down, and returns its changes as an image for other machines. It lasts until this object is closed. */
    public Path toImage(int node) throws IOException, InterruptedException {
        Machine machine = machines.remove(node);
        machine.container().close();
        Files.writeString(machine.root().resolve("etc/machine-id"), "");
        return RootOverlay.toLayer(machine.root());
    }

    public Path root(int node) {
        return machines.get(node).root();
    }

    /** Copies a file into the machine's root directory. */
    public void copy(int node, Path file) throws IOException {
        Files.copy(file, machines.get(node).root().resolve(file.getFileName()));
    }

    /** Copies a file out of the machine's root directory. */
    Path fetch(int node, String name) throws IOException {
        return Files.copy(machines.get(node).root().resolve(name), scratch.resolve(name));
    }

    /** Returns the command prefix that runs one more argument as a shell command on the machine. */
    public List<String> shell(int node) {
        List<String> words = new ArrayList<>(machines.get(node).container().wrapper());
        words.addAll(ENVIRONMENT);
        words.addAll(List.of("sh", "-c"));
        return words;
    }

    /** Runs a shell command that must succeed, and returns its output. */
    public String run(int node, String command) throws IOException, InterruptedException {
        Shell.Result result = tryRun(node, command);
        if (result.exit() != 0) {
            throw new AssertionError("node" + node + "# " + command + "\n" + result.text()
                    + tryRun(node, "journalctl --unit trestle --lines 40").text());
        }
        return result.text();
    }

    public Shell.Result tryRun(int node, String command) throws IOException, InterruptedException {
        List<String> words = shell(node);
        words.add(command);
        return Shell.tryRun(words.toArray(String[]::new));
    }

    /** Kills the nodes first, because they would take turns to stop. */
    @Override
    public void close() throws IOException, InterruptedException {
        try {
            for (int node : machines.keySet()) {
                tryRun(node, "systemctl kill --signal=KILL trestle; systemctl stop trestle");
            }
        } finally {
            resources.values().forEach(TestResources::close);
        }
    }
}

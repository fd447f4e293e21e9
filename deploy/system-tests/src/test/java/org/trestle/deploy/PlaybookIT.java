package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.SystemdMachines.ALL;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Ansible example and other parallel automation against three machines with systemd and the default timeouts. */
@Tag("release")
@Tag("alone")
@Timeout(1800)
final class PlaybookIT {
    private static final String NEXT_VERSION = "99.0.0";

    private final TestResources closing = new TestResources();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private SystemdMachines machines;
    private AnsibleExample example;
    private PlaybookTraffic traffic;
    private Path debian;

    @TempDir
    private Path scratch;

    @BeforeEach
    void boot() throws Exception {
        Programs.need("ansible-playbook", "ip", "apt", "adduser", "systemd-nspawn");
        closing.add(threads::shutdownNow);
        debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        Namespaces network = closing.add(Namespaces.open());
        machines = closing.add(new SystemdMachines(network, scratch));
        machines.bootAll();
        closing.add(() -> onAll("journalctl --unit trestle --lines 500").forEach(System.out::println));
        example = new AnsibleExample(scratch.resolve("ansible"), network, machines);
        traffic = closing.add(new PlaybookTraffic(network));
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void deploysRepeatsUpgradesAndReplacesAMachineWithoutAnInterruption() throws Exception {
        Path next = nextRelease();
        assertEquals(List.of(true, true, true), example.run(debian));
        traffic.start(machines, example, scratch.resolve("connector"));
        String export = machines.run(1, "trestle settings export");

        List<String> processes = processes();
        assertEquals(List.of(false, false, false), example.run(debian));
        assertEquals(processes, processes());
        traffic.assertUninterrupted("the second run");

        assertRestartsInTurn("the upgrade", () -> example.run(next));
        assertAllRun(NEXT_VERSION);

        machines.wipe(1);
        assertEquals(List.of(true, false, false), example.run(next));
        traffic.assertUninterrupted("the replacement");
        assertAllRun(NEXT_VERSION);
        assertEquals(export, machines.run(1, "trestle settings export"));
        traffic.assertAllDelivered();
        traffic.close();

        anEmptyClusterGetsTheSameSettings(export);
    }

    @Test
    void theLastReleaseIsUpgradedRestartedAndSwitchedOffOnAllMachinesAtOnce() throws Exception {
        formLastRelease();
        traffic.start(machines, example, scratch.resolve("connector"));
        for (int node : ALL) {
            machines.copy(node, debian);
        }

        assertRestartsInTurn("the upgrade", () -> onAll("dpkg -i " + debian.getFileName()));
        assertAllRun(
                Shell.run("dpkg-deb", "--field", debian.toString(), "Version").split("-")[0]);
        assertRestartsInTurn("the restart", () -> onAll("systemctl restart trestle"));
        assertRestartsInTurn("the playbook's new configuration", () -> example.run(debian));
        traffic.assertAllDelivered();
        traffic.close();

        onAll("timeout 120 systemctl stop trestle");
        machines.run(1, "timeout 120 systemctl start trestle && ! xmpp cluster status --check");
        for (int node : List.of(2, 3)) {
            machines.run(node, "systemctl start trestle && xmpp cluster status --check");
        }
        machines.run(3, "xmpp user list | grep alice && trestle node restart-slot take --wait 60s");
    }

    private void formLastRelease() throws Exception {
        Path released = ReleasedBuild.LAST.debian();
        for (int node : ALL) {
            machines.copy(node, released);
        }
        onAll("dpkg -i " + released.getFileName());
        machines.run(1, "xmpp domain " + AnsibleExample.DOMAIN);
        for (int node : List.of(2, 3)) {
            machines.run(
                    node, machines.run(1, "xmpp cluster invite | grep -om 1 'xmpp cluster join [0-9][^ ]* [^ ]*'"));
        }
        for (String bridge : List.of("cb1", "cb2")) {
            machines.run(
                    1,
                    "echo " + example.secret(bridge) + " | xmpp callbridge add-secret " + bridge + " --secret-file -");
        }
    }

    /** The nodes start one after another, as with {@code serial: 1}, so the first must not wait for the others. */
    private void anEmptyClusterGetsTheSameSettings(String export) throws Exception {
        onAll("systemctl kill --signal=KILL trestle; systemctl stop trestle && rm -r /var/lib/trestle");
        for (int node : ALL) {
            machines.run(node, "timeout 120 systemctl start trestle");
        }
        onAll("timeout 120 sh -c 'until xmpp cluster status --check | grep \"3 of 3 up\"; do sleep 1; done'");
        assertNotEquals(export, machines.run(2, "trestle settings export"));

        machines.copy(1, Files.writeString(scratch.resolve("export.conf"), export));
        machines.run(1, """
                set -e; mkdir secrets
                cp /etc/trestle/secrets/admin secrets/operators.admin.password
                for name in cb1 cb2; do cp /etc/trestle/secrets/$name secrets/call-bridges.$name.secret; done
                trestle settings apply export.conf
                """);
        assertEquals(export, machines.run(2, "trestle settings export"));
    }

    private interface Step {
        void run() throws Exception;
    }

    /** Verifies in the journals that each node has restarted once, and has served before the next one stopped. */
    private void assertRestartsInTurn(String name, Step step) throws Exception {
        long since = System.currentTimeMillis() / 1000;
        step.run();
        List<String> events = new ArrayList<>();
        for (String journal : onAll("journalctl --unit trestle --output short-unix --since @" + since)) {
            // A node logs READY again if a slow host has made it lose its lease.
            journal.lines().filter(line -> line.endsWith(" Main stopping")).forEach(events::add);
            journal.lines()
                    .dropWhile(line -> !line.endsWith(" Main stopped"))
                    .filter(line -> line.contains(" READY "))
                    .limit(1)
                    .forEach(events::add);
        }
        events.sort(Comparator.naturalOrder());
        String order = String.join("\n", events) + "\n";
        assertTrue(
                Pattern.matches("(\\S+ (node\\d) .* stopping\n\\S+ \\2 .* READY .*\n){3}", order),
                name + ":\n" + order);
        traffic.assertUninterrupted(name);
    }

    private void assertAllRun(String version) throws Exception {
        String status = machines.run(1, "xmpp cluster status");
        assertTrue(status.contains("3 of 3 up") && status.contains("node1, node2, node3: " + version), status);
    }

    private List<String> processes() throws Exception {
        return onAll("systemctl show --property=InvocationID trestle");
    }

    /** Runs a command on all machines at once. */
    private List<String> onAll(String command) throws Exception {
        List<String> outputs = new ArrayList<>();
        for (Future<String> output : ALL.stream()
                .map(node -> threads.submit(() -> machines.run(node, command)))
                .toList()) {
            outputs.add(output.get());
        }
        return outputs;
    }

    /** Returns this build's package with a higher version. */
    private Path nextRelease() throws Exception {
        Shell.run(
                "env",
                "-C",
                scratch.toString(),
                "sh",
                "-ec",
                """
                dpkg-deb --raw-extract "$0" next
                sed -i "s/^Version: .*/Version: $1/" next/DEBIAN/control
                sed -i "s/^version=.*/version=$1/" next/usr/lib/trestle/lib/build.properties
                dpkg-deb -Znone --build next next.deb
                """,
                debian.toAbsolutePath().toString(),
                NEXT_VERSION);
        return scratch.resolve("next.deb");
    }
}

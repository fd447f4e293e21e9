package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.install.AnsibleExample.TASK_FAILED;
import static org.trestle.deploy.install.SystemdMachines.ALL;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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
import org.trestle.deploy.manual.RecordedExample;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.upgrade.ReleasedBuild;
import org.trestle.testing.Repository;

/** Runs the Ansible example and other parallel automation against three minimal machines with the default timeouts. */
@Tag("release")
@Tag("alone")
@Timeout(2400)
final class PlaybookIT {
    private static final String NEXT_VERSION = "99.0.0";
    private static final String SECOND_ADMIN = "eve { role = admin, password { file = \"secrets/admin\" } }";
    private static final int HOST_UNREACHABLE = 4;

    /**
     * The idle priority of the preparation has no effect in containers without the CPU controller, so three preparations
     * would starve the nodes on this one host. {@link PackageIT} tests the preparation.
     */
    private static final String NO_PREPARATION = "systemctl mask trestle-prepare";

    private final TestResources closing = new TestResources();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private Namespaces network;
    private SystemdMachines machines;
    private AnsibleExample example;
    private PlaybookTraffic traffic;
    private Path debian;

    @TempDir
    private Path scratch;

    @BeforeEach
    void boot() throws Exception {
        Programs.need("ansible-playbook", "ip", "curl", "systemd-nspawn");
        closing.add(threads::shutdownNow);
        debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        network = closing.add(Namespaces.open());
        machines = closing.add(new SystemdMachines(network, scratch));
        machines.bootAll();
        onAll(NO_PREPARATION);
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
        Path next = NextRelease.of(debian, NEXT_VERSION, scratch);
        machines.run(2, "mount --mkdir --types tmpfs volume /var/lib/trestle");
        assertEquals(List.of(true, true, true), example.run(debian));
        traffic.start(machines, example, scratch.resolve("connector"));
        String export = machines.run(1, "trestle settings export");

        List<String> processes = processes();
        String secondRun = example.runExpecting(0, debian);
        assertEquals(List.of(false, false, false), AnsibleExample.changedMachines(secondRun));
        new RecordedExample("playbook-recap", secondRun.substring(secondRun.indexOf("PLAY RECAP")))
                .verify(Repository.file("docs/how-to/other-installations.md"));
        assertEquals(processes, processes());
        traffic.assertUninterrupted("the second run");

        assertRestartsInTurn("the upgrade", () -> example.run(next));
        assertAllRun(NEXT_VERSION);

        machines.destroy(1);
        machines.boot(1);
        machines.run(1, NO_PREPARATION);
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
        form(ReleasedBuild.LAST);
        traffic.start(machines, example, scratch.resolve("connector"));
        for (int node : ALL) {
            machines.copy(node, debian);
        }

        assertRestartsInTurn("the upgrade", () -> onAll("dpkg -i " + debian.getFileName()));
        assertAllRun(version());
        assertRestartsInTurn("the restart", () -> onAll("systemctl restart trestle"));
        assertRestartsInTurn("the checked restart", () -> onAll("trestle node restart"));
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

    @Test
    @Tag("extended")
    void anOlderClusterIsUpgradedOnlyAfterAllNodesHaveStopped() throws Exception {
        form(ReleasedBuild.V1_6_0);
        List<String> processes = processes();

        assertContains("run the playbook again", example.runExpecting(TASK_FAILED, debian));
        machines.copy(1, debian);
        assertContains("Nothing was changed", machines.run(1, "! dpkg -i " + debian.getFileName()));
        assertEquals(processes, processes());
        assertAllRun("1.6.0");

        onAll("systemctl stop trestle");
        example.run(debian);
        assertAllRun(version());
        machines.run(3, "xmpp callbridge list | grep cb2");
    }

    @Test
    void upgradesTheLastReleaseUnderACall() throws Exception {
        PageScript.need();
        example.usePlaybookOf(ReleasedBuild.LAST.distribution().resolve("conf/examples/ansible"));
        example.run(ReleasedBuild.LAST.debian());
        traffic.start(machines, example, scratch.resolve("connector"));
        machines.run(2, "trestle connector init && systemctl enable --now trestle-connector");
        String showConnector = "systemctl show --property=InvocationID trestle-connector";
        String connector = machines.run(2, showConnector);
        machines.run(3, "trestle bridge init && systemctl enable --now trestle-bridge");
        machines.run(3, "timeout 120 sh -c 'until journalctl --unit trestle-bridge | grep READY; do sleep 1; done'");

        machines.run(3, "trestle space set standup --passcode none");
        example.usePlaybookOf(AnsibleExample.SOURCE);
        assertEquals(
                List.of("joined", "continued"),
                PageScript.run(
                        "upgraded-call.mjs",
                        Map.of(),
                        Map.of("UPGRADE", () -> assertRestartsInTurn("the upgrade", () -> example.run(debian))),
                        origin(1) + "/join/1001?relay",
                        origin(2) + "/join/1001?relay"));

        assertAllRun(version());
        traffic.assertAllDelivered();
        machines.run(2, "needrestart -r a | grep trestle-connector");
        assertEquals(connector, machines.run(2, showConnector));
    }

    @Test
    void stopsBadChangesRemovesAnAdministratorAndRestoresTheLostCluster() throws Exception {
        example.replace("settings.conf", "operators {", "operators {\n" + SECOND_ADMIN);
        example.run(debian);
        traffic.start(machines, example, scratch.resolve("connector"));

        aWrongAddressReachesNoNode();
        aPortInUseStopsTheRollout();
        traffic.assertAllDelivered();
        traffic.close();

        machines.destroy(1);
        anAdministratorIsRemovedWithoutTheFirstMachine();
        aBackupIsRestoredOnNewMachines();
    }

    private void aWrongAddressReachesNoNode() throws Exception {
        List<String> processes = processes();
        configure("trestle.turn.relay-address = 203.0.113.10");
        assertContains("this host has no address 203.0.113.10", example.runExpecting(TASK_FAILED, debian));
        assertEquals(processes, processes());
        onAll("! grep -r 203.0.113.10 /etc/trestle");
    }

    /** The port is free on the first machine, so the correction must not begin there. */
    private void aPortInUseStopsTheRollout() throws Exception {
        String third = processes().get(2);
        machines.run(2, "systemd-run systemd-socket-activate --listen=3479 true");
        configure("trestle.turn.port = 3479");
        assertContains(
                "node2 has lost a service in its restart (TURN relay: ",
                example.runExpecting(TASK_FAILED, debian, "--extra-vars=trestle_retries=12"));
        assertEquals(third, processes().get(2));
        machines.run(3, "! grep 3479 /etc/trestle/trestle.conf && ! trestle node restart-slot take --wait 0");
        machines.run(3, "trestle turn probe");

        configure("");
        assertEquals(List.of(true, true, false), example.run(debian));
        assertContains("node2", machines.run(3, "trestle turn probe"));
        machines.run(2, "journalctl --unit trestle | grep 'no service was lost.*HTTPS.*TURN forwarding'");
        traffic.assertUninterrupted("the bad change and its correction");
    }

    private void anAdministratorIsRemovedWithoutTheFirstMachine() throws Exception {
        machines.run(2, "trestle space add Booked --call-id 2002");
        example.replace("settings.conf", SECOND_ADMIN, "");
        String preview = example.runExpecting(HOST_UNREACHABLE, debian, "--check", "--diff");
        assertContains("operators.eve", preview);
        assertFalse(preview.contains(example.secret("admin")), preview);
        assertEquals("200", logIn("eve"));

        example.runExpecting(HOST_UNREACHABLE, debian);
        assertEquals(List.of("401", "200"), List.of(logIn("eve"), logIn("admin")));
        assertContains("Booked", machines.run(3, "trestle space list"));
    }

    private void aBackupIsRestoredOnNewMachines() throws Exception {
        String export = machines.run(2, "trestle settings export");
        machines.run(2, "echo " + example.secret("backup") + " | trestle backup snapshot night --password-file -");
        Path backup = machines.fetch(2, "night.bak");
        machines.destroy(2);
        machines.destroy(3);
        for (int node : ALL) {
            machines.boot(node);
        }
        onAll(NO_PREPARATION);
        assertContains("allow-new", example.runExpecting(TASK_FAILED, debian, "--extra-vars=trestle_retries=2"));

        example.run(debian, "--extra-vars=trestle_backup=" + backup);

        assertAllRun(version());
        assertEquals(export, machines.run(3, "trestle settings export"));
        assertEquals(List.of("401", "200"), List.of(logIn("eve"), logIn("admin")));
        traffic.assertLoginsWork();
        assertEquals(List.of(false, false, false), example.run(debian, "--extra-vars=trestle_backup=" + backup));
    }

    /** Makes this the only option that is added to the shipped template. */
    private void configure(String option) throws Exception {
        example.usePlaybookOf(AnsibleExample.SOURCE);
        example.replace("trestle.conf.j2", "trestle.cluster {", (option + "\ntrestle.cluster {").strip());
    }

    /** Returns the HTTP status of a request with the administrators' password. */
    private String logIn(String operator) throws Exception {
        return Shell.run(
                "curl",
                "--silent",
                "--insecure",
                "--noproxy",
                "*",
                "--output",
                "/dev/null",
                "--write-out",
                "%{http_code}",
                "--user",
                operator + ":" + example.secret("admin"),
                origin(3) + "/api/v2/xmpp/cluster/status");
    }

    private String origin(int node) {
        return "https://" + network.address(node) + ":8443";
    }

    private String version() throws Exception {
        return Shell.run("dpkg-deb", "--field", debian.toString(), "Version").split("-")[0];
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    private void form(ReleasedBuild release) throws Exception {
        Path released = release.debian();
        for (int node : ALL) {
            machines.copy(node, released);
        }
        onAll("apt-get install ./" + released.getFileName());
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
        onAll("systemctl kill --signal=KILL trestle; systemctl stop trestle && trestle data set-aside");
        for (int node : ALL) {
            machines.run(node, "timeout 120 systemctl start trestle");
        }
        machines.run(1, "xmpp cluster status | grep allow-new && xmpp cluster initialize");
        onAll("timeout 120 sh -c 'until xmpp cluster status --check | grep \"3 of 3 up\"; do sleep 1; done'");
        assertNotEquals(export, machines.run(2, "trestle settings export"));

        machines.copy(1, Files.writeString(scratch.resolve("export.conf"), export));
        machines.run(1, """
                set -e; mkdir secrets
                echo %s >secrets/operators.admin.password
                echo %s >secrets/call-bridges.cb1.secret
                echo %s >secrets/call-bridges.cb2.secret
                echo 20481024 >secrets/spaces.standup.passcode
                trestle settings apply export.conf
                """.formatted(example.secret("admin"), example.secret("cb1"), example.secret("cb2")));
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
                .filter(machines::exists)
                .map(node -> threads.submit(() -> machines.run(node, command)))
                .toList()) {
            outputs.add(output.get());
        }
        return outputs;
    }
}

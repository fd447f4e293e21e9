package org.trestle.deploy.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.install.SystemdMachines;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.upgrade.ReleasedBuild;
import org.trestle.testing.Repository;

/**
 * Follows the manual's recovery procedures on machines with systemd and the Debian package, from bad starting points. Each drill
 * must end with the same accounts, bridges, rooms and archives on three nodes, and with alarms that reach the operator. A drill
 * fails if the manual no longer names a command that it runs.
 */
@Tag("system")
@Tag("alone")
@Timeout(1200)
final class RecoveryDrillIT {
    private static final String FORM = "install.md#Form a cluster";
    private static final String SAVE = "backup.md#Take a backup";
    private static final String RESTORE = "backup.md#Restore a lost cluster";
    private static final String RECOVER = "replace-a-node.md#Recover from a loss of quorum";
    private static final String SET_ASIDE = "replace-a-node.md#Set a node's data aside";
    private static final String PASSPHRASE = " --password-file /passphrase";
    private static final String STATUS = "xmpp cluster status";
    private static final String DIFFERS = "differs from";
    private static final TestResources SHARED = new TestResources();

    private static Path image;

    private DrillMachines machines;
    private DrillData data;

    /** Installs the package once, as for a machine image, because installing Java on every machine would take most of the time. */
    @BeforeAll
    @Timeout(900)
    static void buildImage(@TempDir Path scratch) throws Exception {
        Programs.need("ip", "systemd-nspawn");
        SystemdMachines builder = SHARED.add(new SystemdMachines(SHARED.add(Namespaces.open()), scratch));
        builder.boot(1);
        builder.copy(1, ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling(".")));
        builder.run(1, """
                set -e
                systemctl mask trestle
                apt-get install --no-install-recommends ./trestle_*_all.deb
                systemctl unmask trestle
                systemctl enable trestle
                mkdir /etc/systemd/system/trestle.service.d
                printf '[Service]\\nEnvironment="TRESTLE_JAVA_OPTS=%s"\\n' >/etc/systemd/system/trestle.service.d/test.conf
                echo 'correct horse battery' >/passphrase
                """.formatted(NodeProcess.CHEAP_JAVA));
        image = builder.toImage(1);
    }

    @AfterAll
    static void deleteImage() {
        SHARED.close();
    }

    @BeforeEach
    void prepare(@TempDir Path scratch) throws Exception {
        machines = new DrillMachines(scratch, image);
        data = new DrillData(machines);
    }

    @AfterEach
    void cleanUp() throws Exception {
        machines.close();
    }

    /** A power failure destroys two machines. The operator forgets the options of one of the new ones. */
    @Test
    void aRebootedSurvivor() throws Exception {
        form(1, 2, 3);
        machines.run(2, "trestle bridge init spaces && systemctl enable --now trestle-bridge");
        machines.await(1, "trestle bridge status", "spaces.example.com");
        data.add(1, "early");
        machines.powerOff(1, 2, 3);
        reboot(2);
        machines.run(2, "systemctl start --no-block trestle-bridge");
        machines.awaitNotification("\"began\"", "xmppClusterQuorumLost", "\"node\":\"node2\"");

        recoverFrom(2, "2 users, 2 call bridges");
        machines.await(2, "trestle bridge status", "spaces.example.com");
        saveOptions(2);
        addMachine(4, 2);
        machines.create(5);
        machines.start(5);
        String warning = join(5, 2);
        for (String expected : List.of(
                "trestle.components.plain-networks = [",
                "trestle.alarms.webhook.url",
                "trestle.alarms.webhook.secret-file")) {
            assertContains(expected, warning);
        }
        assertFalse(warning.contains("hook-credential"), warning);
        assertContains("node5 " + DIFFERS, machines.tryRun(2, "trestle doctor"));
        followWarning(5, warning);

        verify(2);
    }

    /** Two of five nodes survive, and the one that comes to mind first has missed changes. It later rejoins. */
    @Test
    void anOutdatedSurvivorBesideACurrentOne() throws Exception {
        form(1, 2, 3, 4, 5);
        data.add(1, "early");
        machines.powerOff(2);
        awaitUp(1, "4 of 5");
        data.add(5, "late");
        machines.powerOff(1, 3, 4, 5);
        reboot(2, 5);

        assertTrue(Arrays.compare(logEnd(5), logEnd(2)) > 0, "the manual chooses the current survivor");
        recoverFrom(5, "3 users, 2 call bridges");
        setAside(2);
        assertFalse(join(2, 5).contains(DIFFERS));
        saveOptions(5);
        addMachine(6, 5);

        verify(5);
    }

    /** The only survivor was down when the last changes and the last backup were made. */
    @Test
    void anOnlySurvivorThatIsOlderThanTheBackup() throws Exception {
        form(1, 2, 3);
        data.add(1, "early");
        machines.powerOff(3);
        awaitUp(1, "2 of 3");
        data.add(1, "late");
        takeBackup(1);
        machines.powerOff(1, 2);
        reboot(3);

        machines.deliver(3, "night.bak");
        String check = follow(RECOVER, 3, "trestle backup check", " night.bak" + PASSPHRASE);
        assertTrue(check.matches("(?s).*node3 [^\n]*did not respond.*"), check);
        String made = find("Made\\s*: (\\S+)", check);
        String journal = follow(RECOVER, 3, "xmpp cluster journal", "");
        assertTrue(
                Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}")
                        .matcher(find("(?m)^(term .*)", journal))
                        .results()
                        .allMatch(time -> time.group().compareTo(made) < 0),
                journal);
        setAside(3);
        newMachines(4, 5);
        assertFalse(restore(3, 4, 5).contains(DIFFERS));

        verify(3);
    }

    /** No machine survives. The operator forgets the options of the first new one. */
    @Test
    void newMachinesWithOtherNames() throws Exception {
        form(1, 2, 3);
        data.add(1, "early");
        data.add(2, "late");
        takeBackup(3);
        machines.powerOff(1, 2, 3);

        machines.create(4);
        newMachines(5, 6);
        String output = restore(4, 5, 6);
        assertContains("this node " + DIFFERS + " the former node1", output);
        assertContains("trestle.alarms.webhook.url", output);
        unpackOptions(4);
        awaitComplete(4, 3);
        machines.run(4, "trestle node restart");

        verify(4);
    }

    /** The nodes list each other in their options and may create no cluster. The new machines have other addresses. */
    @Test
    void aRebootedSurvivorWithConfiguredPeers() throws Exception {
        machines.create(1, 2, 3);
        for (int node : machines.running()) {
            configure(node);
            machines.run(node, "echo 6f1c0b7e9a2d4c38b5e7d1f0a9c3e8b2 >/etc/trestle/cluster-secret");
            addOptions(
                    node,
                    "trestle.domain = example.com\ntrestle.cluster.secret-file = cluster-secret\n" + peers(1, 2, 3));
        }
        machines.start(1, 2, 3);
        awaitUp(1, "3 of 3");
        for (int node : machines.running()) {
            addOptions(node, "trestle.cluster.allow-new = false");
        }
        awaitComplete(1, 3);
        data.add(1, "early");
        machines.powerOff(1, 2, 3);
        reboot(3);

        recoverFrom(3, "2 users, 1 call bridge");
        assertContains("trestle.cluster.peers", section(RECOVER));
        addOptions(3, peers(3, 4, 5));
        saveOptions(3);
        newMachines(4, 5);
        awaitUp(3, "3 of 3");
        awaitComplete(3, 3);
        follow(RECOVER, 3, "trestle node restart", "");

        verify(3);
    }

    // The state before the disaster.

    private void form(int... nodes) throws Exception {
        machines.create(nodes);
        for (int node : nodes) {
            configure(node);
        }
        machines.start(nodes);
        machines.await(1, STATUS, "STANDALONE");
        machines.run(1, "systemctl start trestle && xmpp domain example.com");
        for (int node : Arrays.copyOfRange(nodes, 1, nodes.length)) {
            assertFalse(join(node, 1).contains(DIFFERS));
        }
        awaitComplete(1, nodes.length);
    }

    private void configure(int node) throws Exception {
        machines.run(
                node, "echo 9d4f7c1b8e2a6035c7f9 | install -o trestle -m 400 /dev/stdin /etc/trestle/webhook.secret");
        addOptions(node, """
                trestle.alarms.gather = 2 s
                trestle.alarms.per-hour = 200
                trestle.alarms.webhook.secret-file = /etc/trestle/webhook.secret
                trestle.alarms.webhook.url = "%s"
                trestle.components.plain-networks = ["%s/32"]
                """.formatted(machines.webhookUrl(), machines.address(DrillMachines.OPERATOR)));
    }

    private void addOptions(int node, String lines) throws Exception {
        machines.run(node, "cat >>/etc/trestle/trestle.conf <<'END'\n" + lines + "\nEND");
    }

    private String peers(int... nodes) {
        return Arrays.stream(nodes)
                .mapToObj(node -> "\"" + machines.address(node) + "\"")
                .collect(Collectors.joining(", ", "trestle.cluster.peers = [", "]"));
    }

    private void reboot(int... nodes) throws Exception {
        machines.forgetNotifications();
        machines.powerOn(nodes);
        for (int node : nodes) {
            machines.await(node, STATUS, "State: NO QUORUM");
        }
    }

    // The manual's procedures.

    private void takeBackup(int node) throws Exception {
        follow(SAVE, node, "trestle backup snapshot night", PASSPHRASE);
        follow(SAVE, node, "trestle backup check night.bak", PASSPHRASE);
        machines.save(node, "night.bak");
        saveOptions(node);
    }

    private void saveOptions(int node) throws Exception {
        follow(SAVE, node, "tar -czf options.tgz -C /etc trestle", "");
        machines.save(node, "options.tgz");
    }

    /** Returns the term and the index of the end of a node's log. */
    private long[] logEnd(int node) throws Exception {
        assertContains("Last log entry", section(RECOVER));
        String shown = follow(RECOVER, node, "xmpp cluster fingerprint", "");
        return new long[] {
            Long.parseLong(find("Last log term\\s*: (\\d+)", shown)),
            Long.parseLong(find("Last log entry\\s*: (\\d+)", shown))
        };
    }

    private void recoverFrom(int node, String content) throws Exception {
        assertContains("node" + node + ": complete", follow(RECOVER, node, "xmpp store status", " || true"));
        follow(RECOVER, node, "trestle backup snapshot before-recovery", PASSPHRASE);
        assertContains(content, machines.run(node, "trestle backup check before-recovery.bak" + PASSPHRASE));
        follow(RECOVER, node, "xmpp cluster disable --force", "");
        follow(RECOVER, node, "xmpp cluster initialize", "");
        String preview = follow(RECOVER, node, "xmpp cluster fence", " 2>&1 || true");
        follow(RECOVER, node, "xmpp cluster fence", find("names: xmpp cluster fence((?: node\\d)+)", preview));
        follow(RECOVER, node, "xmpp enable", "");
        assertContains("State: LEADER", follow(RECOVER, node, STATUS, ""));
        follow(RECOVER, node, "xmpp store verify", "");
        data.verify(node);
    }

    private void setAside(int node) throws Exception {
        machines.run(node, "systemctl stop trestle");
        follow(SET_ASIDE, node, "trestle data set-aside", "");
        machines.run(node, "systemctl start trestle");
    }

    /** Starts new machines with the saved options. */
    private void newMachines(int... nodes) throws Exception {
        machines.create(nodes);
        for (int node : nodes) {
            unpackOptions(node);
        }
        machines.start(nodes);
    }

    private void unpackOptions(int node) throws Exception {
        machines.deliver(node, "options.tgz");
        follow(
                "replace-a-node.md#Replace a node whose disk is lost or damaged",
                node,
                "tar -xzf options.tgz -C /etc",
                "");
    }

    private void addMachine(int node, int member) throws Exception {
        newMachines(node);
        assertFalse(join(node, member).contains(DIFFERS));
    }

    private String join(int node, int member) throws Exception {
        String invitation = follow(FORM, member, "xmpp cluster invite", "");
        return machines.run(node, "systemctl start trestle && " + find("(xmpp cluster join .*)", invitation));
    }

    /** Does what a warning about options says, and nothing else. */
    private void followWarning(int node, String warning) throws Exception {
        addOptions(
                node,
                warning.lines()
                        .filter(line -> line.matches("\\s+(# )?trestle\\..*"))
                        .collect(Collectors.joining("\n")));
        assertContains("trestle.alarms.webhook.url: copy this option", warning);
        assertContains("# and copy that file", warning);
        machines.deliver(node, "options.tgz");
        machines.run(node, """
                tar -xzf options.tgz -C /etc trestle/webhook.secret &&
                tar -xzOf options.tgz trestle/trestle.conf | grep webhook.url >>/etc/trestle/trestle.conf
                """);
        String report = machines.tryRun(node, "systemctl reload trestle && trestle doctor");
        assertContains("a restart of node" + node + " is pending", report);
        assertFalse(report.contains(DIFFERS), report);
        machines.await(node, "journalctl --unit trestle --lines 20", "a restart of the node is pending");
        awaitComplete(node, 3);
        machines.run(node, find("\"(trestle node restart)\"", warning));
    }

    /** Returns the output on the first node. */
    private String restore(int first, int... others) throws Exception {
        for (int node : machines.running()) {
            machines.deliver(node, "night.bak");
            machines.run(node, "systemctl start trestle");
        }
        String output = follow(RESTORE, first, "trestle backup restore night.bak", PASSPHRASE);
        List<String> commands = output.lines()
                .filter(line -> line.startsWith("trestle backup restore "))
                .toList();
        assertEquals(others.length, commands.size());
        for (int i = 0; i < others.length; i++) {
            assertFalse(machines.run(others[i], commands.get(i) + PASSPHRASE).contains(DIFFERS));
        }
        return output;
    }

    // The result.

    /** Verifies every node, and then that the others serve and raise an alarm when the first member fails. */
    private void verify(int first) throws Exception {
        List<Integer> nodes = machines.running();
        assertEquals(3, nodes.size());
        awaitUp(first, "3 of 3");
        awaitComplete(first, 3);
        machines.forgetNotifications();
        for (int node : nodes) {
            data.verify(node);
            follow(RECOVER, node, "xmpp alarms test", "");
            machines.awaitNotification("\"test\"", "\"node\":\"node" + node + "\"");
        }
        assertContains("xmpp alarms test", section(RESTORE));
        String report = machines.tryRun(first, "trestle doctor");
        for (String unexpected : List.of(DIFFERS, "is pending", "were not compared")) {
            assertFalse(report.contains(unexpected), report);
        }
        machines.await(
                first, "xmpp alarms --json", "\\A(?!.*(xmppCluster|restoreUnfinished|\"store[A-Z])).*\"alarms\"");

        machines.forgetNotifications();
        machines.powerOff(first);
        machines.awaitNotification("\"began\"", "xmppClusterPeerMissing", "the node node" + first);
        int other = machines.running().get(0);
        machines.await(other, STATUS + " --check && echo serves", "2 of 3 up(?s:.*)serves");
        data.verify(other);
    }

    private void awaitUp(int node, String count) {
        machines.await(node, STATUS, count + " up");
    }

    private void awaitComplete(int node, int count) {
        machines.await(node, "xmpp store status", count + " of " + count + " copies complete");
    }

    /** Runs a command that a section of the manual names. */
    private String follow(String section, int node, String command, String arguments) throws Exception {
        assertTrue(section(section).contains(command), () -> section + " does not name " + command);
        return machines.run(node, command + arguments);
    }

    /** @param name the page and the heading, separated by # */
    private static String section(String name) throws IOException {
        String[] parts = name.split("#", 2);
        String page = Files.readString(Repository.file("docs/how-to/" + parts[0]));
        return find("(?s)\n## " + Pattern.quote(parts[1]) + "\n(.*?)(?:\n## |\\z)", page);
    }

    private static String find(String regex, String text) {
        Matcher found = Pattern.compile(regex).matcher(text);
        assertTrue(found.find(), () -> regex + " in:\n" + text);
        return found.group(1);
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), () -> expected + " in:\n" + text);
    }
}

package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.manual.GuideMachines.DOMAIN;
import static org.trestle.deploy.manual.GuideMachines.NODES;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.install.NextRelease;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * Follows chapters 4 to 14 of the guide on new machines with systemd. Every command that changes Trestle or Prometheus comes from a
 * {@link GuideBlock} of those pages. The test only plays the other people and systems, and checks the effects, so a step that is missing
 * belongs on a page and never here.
 */
@Tag("release")
@Tag("alone")
@Timeout(2400)
final class GuideIT {
    private static final String NEXT_VERSION = "99.0.0";
    private static final String ALL_UP = "3 of 3 up";
    private static final String NO_PROBLEM = "\\A(?!(?s:.*)(FAILURE|WARNING|also:|advice:))";

    private final TestResources closing = new TestResources();
    private Path debian;
    private CompanyServices company;
    private GuideMachines machines;
    private GuideReader guide;
    private GuideUser alice;

    @TempDir
    private Path scratch;

    @BeforeEach
    void prepare() throws Exception {
        Programs.need("ip", "systemd-nspawn", "debootstrap", "nsd", "openssl", "ssh-keygen", "curl");
        debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        Namespaces network = closing.add(Namespaces.open());
        company = closing.add(new CompanyServices(network, scratch.resolve("company")));
        machines = new GuideMachines(network, company, debian, scratch, closing);
        machines.boot(List.copyOf(GuideMachines.HOSTS.keySet()));
        guide = new GuideReader(machines, scratch, false);
        alice = new GuideUser(machines, company);
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void theChaptersLeadToAClusterThatSurvivesARestoreAnUpgradeAndAReplacement() throws Exception {
        formCluster();
        publishRecords();
        installCertificate();
        connectBridge();
        inviteUser();
        relayPackets();
        monitor();
        takeBackups();
        restoreLostCluster();
        upgrade();
        replaceNode();
        guide.assertFinished();
    }

    private void formCluster() throws Exception {
        guide.verify("xmpp cluster status", ALL_UP);
    }

    private void publishRecords() throws Exception {
        guide.runThrough("trestle dns expected");
        company.publish(Files.readString(machines.home("xmpp1").resolve("records.zone")));
        guide.verify("trestle dns check", "SUCCESS");
    }

    private void installCertificate() throws Exception {
        guide.runThrough("trestle pki csr");
        Path home = machines.home("xmpp1");
        company.sign(home.resolve("server.csr"), home.resolve("server.crt"));
        Files.copy(company.caCertificate(), home.resolve("bundle.crt"));
        guide.verify("trestle pki usage", "(?s)Issuer *: CN=Example CA.*xmpp1: XMPP.*xmpp2: XMPP.*xmpp3: XMPP");
    }

    private void connectBridge() throws Exception {
        String secret = find("Secret *: (\\S+)", guide.runThrough("xmpp callbridge add"));
        guide.runThrough("systemctl enable --now trestle-connector");
        Path home = machines.home("media1");
        Files.writeString(home.resolve("secret"), secret);
        Files.copy(Path.of("system-tests/src/test/python/answering_bridge.py"), home.resolve("bridge.py"));
        machines.run(
                "media1",
                "systemd-run --unit=bridge --same-dir -p Restart=always -p RestartSec=1 -p StartLimitIntervalSec=0"
                        + " python3 bridge.py cb1." + DOMAIN + " secret");
        guide.verify("xmpp callbridge list", "Connected to *: xmpp\\d xmpp\\d");

        String bridge = process("media1", "bridge");
        guide.runThrough("trestle node drain off");
        assertEquals(bridge, process("media1", "bridge"), "the drains have ended the bridge's connection");
    }

    private void inviteUser() throws Exception {
        alice.acceptInvitation(URI.create(find("(https://\\S+)", guide.runThrough("xmpp invite add"))));
        guide.verify("xmpp user list", "alice@example.com");
        alice.storeData("xmpp2");
        verifyService();
    }

    private void relayPackets() throws Exception {
        String report = guide.runThrough("turnutils_uclient");
        find("(tot_recv_msgs=[1-9])", report);
        find("(Total lost packets 0 )", report);
    }

    private void monitor() throws Exception {
        find("(<html)", company.curl("https://xmpp1." + DOMAIN + ":8443/"));
        find("(alice@example.com)", guide.runThrough("/api/v2/"));
        testAlarms();
        guide.verify("promtool query", "xmpp1.*=> 1 ", "xmpp2.*=> 1 ", "xmpp3.*=> 1 ");
    }

    private void takeBackups() throws Exception {
        guide.runThrough("trestle backup schedule set");
        guide.verify("trestle backup schedule", "Latest complete *: trestle-", "\\A(?!(?s:.*)(Problem|Warning))");
        find("(?m)^(alice@example.com)", guide.runThrough("--trial"));
        guide.verify("trestle doctor", NO_PROBLEM);
        assertFalse(Files.exists(machines.home("spare").resolve("../var/lib/trestle")), "the trial's data remains");
    }

    private void restoreLostCluster() throws Exception {
        guide.runUpTo("# On each new node:");
        machines.lose(NODES);
        machines.boot(NODES);
        find("(" + ALL_UP + ")", testAlarms());
        verifyService();
    }

    private void upgrade() throws Exception {
        machines.release(
                NextRelease.of(debian, NEXT_VERSION, scratch),
                NEXT_VERSION,
                List.of("xmpp1", "xmpp2", "xmpp3", "media1"));
        guide.define("VERSION", NEXT_VERSION);
        String bridge = process("media1", "bridge");
        String statuses = guide.runThrough("trestle_VERSION_all.deb");
        assertEquals(
                3,
                Pattern.compile("Quorum: " + ALL_UP).matcher(statuses).results().count(),
                statuses);
        find("(Version of xmpp1, xmpp2, xmpp3: " + NEXT_VERSION + ")", statuses);
        alice.awaitBridge("xmpp1");
        assertEquals(bridge, process("media1", "bridge"), "the upgrade has ended the bridge's connection");

        String connectorUpgrade = guide.runThrough("systemctl restart trestle-connector");
        assertFalse(connectorUpgrade.contains("The node does not answer"), connectorUpgrade);
        assertFalse(machines.run("media1", "systemctl show --property=StatusText trestle-connector")
                .contains("restart pending"));
        alice.awaitBridge("xmpp1");

        List<String> before =
                NODES.stream().map(node -> process(node, "trestle")).toList();
        guide.runThrough("trestle node restart");
        NODES.forEach(node -> assertNotEquals(before.get(NODES.indexOf(node)), process(node, "trestle"), node));
        verifyService();
    }

    private void replaceNode() throws Exception {
        guide.runUpTo("# On the new xmpp3:");
        String bridge = process("media1", "bridge");
        company.forgetNotifications();
        machines.lose(List.of("xmpp3"));
        alice.awaitBridge("xmpp1");
        company.awaitNotification("\"began\"", "xmppClusterPeerMissing", "xmpp3");
        awaitPrometheus("ALERTS{alertname=\"TrestleNodeUnreachable\"}", "xmpp3");

        machines.boot(List.of("xmpp3"));
        guide.verify("xmpp store status", "3 of 3 copies complete", NO_PROBLEM);
        company.awaitNotification("\"test\"", "\"node\":\"xmpp3\"");
        find("(Quorum: " + ALL_UP + ")", machines.run("xmpp3", "xmpp cluster status"));
        awaitPrometheus("sum(xmpp_ready)", "=> 3 ");
        verifyService();
        assertEquals(bridge, process("media1", "bridge"), "the replacement has ended the bridge's connection");
    }

    /** Runs the guide through its next test of the alarms, and returns the output of that block. */
    private String testAlarms() throws Exception {
        company.forgetNotifications();
        String output = guide.runThrough("xmpp alarms test");
        NODES.forEach(node -> company.awaitNotification("\"test\"", "\"node\":\"" + node + "\""));
        return output;
    }

    private void verifyService() throws Exception {
        for (String node : NODES) {
            alice.awaitBridge(node);
            alice.verifyData(node);
        }
    }

    /** The bridge's process ends with its connection, and systemd then starts another. */
    private String process(String host, String unit) {
        return machines.run(host, "systemctl show --value --property=InvocationID " + unit);
    }

    private void awaitPrometheus(String query, String expected) {
        String command = "promtool query instant http://localhost:9090 '" + query + "'";
        Await.untilTrue(
                Await.TIMEOUT.multipliedBy(2),
                () -> query + " has " + expected + ": " + machines.run("monitor", command),
                () -> machines.run("monitor", command).contains(expected));
    }

    private static String find(String regex, String text) {
        Matcher found = Pattern.compile(regex).matcher(text);
        assertTrue(found.find(), () -> regex + " in:\n" + text);
        return found.group(1);
    }
}

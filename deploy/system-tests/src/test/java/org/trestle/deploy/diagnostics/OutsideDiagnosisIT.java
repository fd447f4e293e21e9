package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.ZoneServer;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.TestComponent;

/**
 * Causes the usual faults of a deployment behind a NAT, with real firewall rules and DNS servers, and checks that the
 * doctor names each one first. The tests share one site and run in order, because evidence accumulates.
 */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
@Tag("alone") // The doctor would name a busy host first.
final class OutsideDiagnosisIT {
    private static final String RANGE = "24000-29999";
    private static final String PASSWORD = "a long password";

    private final TestResources resources = new TestResources();
    private NatSite site;
    private NatNetwork network;
    private NodeProcess node;

    @BeforeAll
    void start() throws Exception {
        site = resources.add(new NatSite());
        network = site.network;
        node = site.node();
    }

    @AfterEach
    void repair() throws Exception {
        network.allowEverything();
        site.repair();
    }

    @AfterAll
    void stop() {
        resources.close();
    }

    private AdminSocket.Answer doctor(String... options) {
        return Objects.requireNonNull(node.tryCommand(
                Stream.concat(Stream.of("xmpp", "doctor"), Stream.of(options)).toArray(String[]::new)));
    }

    private void first(String cause) {
        DoctorIT.awaitFirstCause(node, cause);
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> "expected: " + part + "\nin:\n" + text);
        }
    }

    private static List<String> replaced(List<String> records, String regex, String replacement) {
        return records.stream()
                .map(line -> line.replaceAll(regex, replacement))
                .filter(line -> !line.isEmpty())
                .toList();
    }

    @Test
    @Order(1)
    void aSelfSignedCertificateIsReportedAndTheOutsideIsNotVerified() {
        first("is self-signed");
        AdminSocket.Answer answer = doctor();
        assertContains(
                answer.text(),
                "?    users can log in: not verified: no login from outside is on record",
                "?    media from outside is relayed: not verified: no traffic from outside to UDP port 3478 or the "
                        + "relay ports " + RANGE + " of node1, node2, node3");
        assertEquals(0, answer.exit());
        assertEquals(2, doctor("--strict").exit());
        assertContains(doctor("--json").text(), "{\"success\":false,");
    }

    @Test
    @Order(2)
    void missingServiceRecords() throws Exception {
        site.internalZone.publish(replaced(site.internalRecords(), "^_xmpp-component.*", ""));
        first("FAILURE: _xmpp-component._tcp.trestle.test has no SRV record");
        site.internalZone.publish(replaced(site.internalRecords(), "^_xmpps?-client.*", ""));
        first("FAILURE: _xmpp-client._tcp.trestle.test has no SRV record");
    }

    @Test
    @Order(3)
    void aResolverFailsIntermittently() throws Exception {
        try (ZoneServer remote = new ZoneServer(network.testAddressOutside())) {
            remote.publish(site.internalRecords());
            network.blockOutgoing("udp dport " + remote.address().split(":")[1] + " numgen inc mod 5 < 2");
            node.command("dns", "add", "forwardzone", ".", remote.address());
            first("the resolver " + remote.address() + " fails intermittently");
            node.command("dns", "del", "forwardzone", ".", remote.address());
        }
    }

    @Test
    @Order(4)
    void aCallBridgeHasTheSecretOfAnother() throws Exception {
        String secret = site.cluster.addBridge("cb1");
        String other = site.cluster.addBridge("cb3");
        String jid = "cb1." + ProcessCluster.DOMAIN;
        assertThrows(IOException.class, () -> TestComponent.connect(site.cluster.components(1), jid, other));
        first("cb3");
        assertContains(doctor().text(), "FAILURE: the call bridge " + jid);
        resources.add(TestComponent.connect(site.cluster.components(1), jid, secret));
        first("is self-signed");
        assertContains(doctor().text(), "yes  call bridges can connect");
    }

    @Test
    @Order(5)
    void theJoinNameLeadsElsewhere() throws Exception {
        // This node got a new ID when it joined, and has not been restarted since.
        site.internalZone.publish(replaced(site.internalRecords(), "^(join.* A ).*", "$1" + network.privateAddress(2)));
        node.command("dns", "flush");
        String report = doctor().text();
        assertFalse(report.contains("is not this cluster"), report);

        String elsewhere = network.testAddressOutside();
        site.internalZone.publish(replaced(site.internalRecords(), "^(join.* A ).*", "$1" + elsewhere));
        node.command("dns", "flush");
        first("the join name " + NatSite.JOIN_NAME + " resolves to " + elsewhere);
    }

    @Test
    @Order(6)
    void aProxySendsAnUnpublishedHostName() throws Exception {
        Programs.need("curl");
        String page = "https://" + node.address() + ":" + node.sharedPort() + "/join";
        Shell.run("curl", "-sk", "-H", "X-Forwarded-For: 198.51.100.7", "-H", "Host: web.corp.local", page);
        first("the Host header \"web.corp.local\" of a request for the join page matches none of the published names");
        node.command("space", "policy", "set", "--url", "https://web.corp.local");
        assertFalse(DoctorIT.ask(node, "xmpp", "doctor").text().contains("the Host header"));
        node.command("space", "policy", "set", "--url", "https://" + NatSite.JOIN_NAME + ":" + node.sharedPort());
        Shell.run("curl", "-sk", "-H", "X-Forwarded-For: 198.51.100.7", "-H", "Host: " + NatSite.JOIN_NAME, page);
        first("is self-signed");
    }

    @Test
    @Order(7)
    void theProbeTellsTheFaultsOfTheTurnPortsApart() throws Exception {
        network.blockIncoming("ip daddr " + network.privateAddress(1) + " udp dport 3478");
        network.blockOutgoing("ip saddr " + network.privateAddress(2) + " udp sport 3478");
        network.blockIncoming("ip daddr " + network.privateAddress(3) + " udp dport " + RANGE);
        network.blockOutgoing("ip saddr " + network.privateAddress(1) + " udp sport " + RANGE);
        Shell.Result probed = site.probe();
        assertEquals(1, probed.exit(), probed.text());
        assertContains(probed.text(), "The cluster has received these results");
        first("FAILURE: UDP port 3478 of the relay " + network.publicAddress(1)
                + " does not answer from outside: no request arrived");
        assertContains(
                doctor().text(),
                "yes  users can log in",
                "no   media from outside is relayed",
                network.publicAddress(2)
                        + " does not answer from outside: the requests arrived, but the replies were lost",
                "a firewall drops inbound UDP " + RANGE + " of the relay " + network.publicAddress(3) + ": 0 of 20",
                "a firewall drops outbound UDP " + RANGE + " of the relay " + network.publicAddress(1) + ": 0 of 20");
    }

    @Test
    @Order(8)
    void aProbeThatReachesNoWebPortIsSubmittedByHand() throws Exception {
        site.publicZone.publish(replaced(site.publicRecords(), " A 198\\.18\\.", " A 10.220."));
        network.rejectIncoming("tcp dport { 8443, " + node.sharedPort() + " }");
        List<String> lines = site.probe().text().lines().toList();
        node.command(lines.get(lines.size() - 1).strip().split(" "));
        first("FAILURE: from outside, join.trestle.test resolves to the private address " + network.privateAddress(1));
    }

    @Test
    @Order(9)
    void anOpenSiteIsVerified() throws Exception {
        Shell.Result probed = site.probe();
        assertContains(
                probed.text(),
                "SUCCESS: UDP " + RANGE + " of the relay " + network.publicAddress(2) + " is open",
                "is self-signed");
        assertContains(doctor().text(), "yes  users can log in", "yes  media from outside is relayed");
        assertContains(
                node.command("probe", "evidence"),
                "TCP port 5222 of node2 accepted a connection from " + network.outsideHostAddress());
        assertContains(
                site.probe(ProcessCluster.DOMAIN).text(),
                "SUCCESS: UDP port 3478 of the relay " + network.publicAddress(3) + " answers",
                "NOT VERIFIED: the relay ports of " + network.publicAddress(3) + " were not tested");
    }

    @Test
    @Order(10)
    void theBrowserTestsTheRelayPortsAndReportsThem() throws Exception {
        PageScript.need();
        node.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
        List<String> steps = PageScript.run(
                network.onOutsideHost(),
                "outside.mjs",
                Map.of(
                        "PASSWORD",
                        PASSWORD,
                        "PUBLIC_PREFIX",
                        network.publicAddress(1).replaceFirst("1$", "")),
                Map.of("BLOCK", () -> network.blockIncoming("udp dport " + RANGE)),
                "https://" + network.publicAddress(1) + ":" + node.sharedPort() + "/");
        String received = " | The cluster has received these results, and its doctor uses them.";
        assertEquals(
                List.of(
                        "Calls will work here | 12 of 12 open" + received,
                        "Some calls will have no audio or video | 0 of 12 open" + received,
                        "Is media from outside relayed? no"),
                steps);
        first("FAILURE: a firewall drops UDP " + RANGE + " of the relay " + network.publicAddress(1));
        network.allowEverything();
        site.probe();
        assertContains(doctor().text(), "yes  media from outside is relayed");
    }

    @Test
    @Order(11)
    void aTurnClientHasTheWrongPassword() throws Exception {
        Programs.need("turnutils_uclient");
        node.command("turn", "credentials", "bridge", PASSWORD, "trestle");
        site.outside(
                "timeout", "2", "turnutils_uclient", "-y", "-u", "bridge", "-w", "wrong", network.publicAddress(1));
        first("has refused the user \"bridge\" at " + network.outsideHostAddress()
                + ": the user is known, the password is wrong");
    }

    @Test
    @Order(12)
    void aNodeIsReinstalledWithoutLeaving() throws Exception {
        NodeProcess third = site.cluster.node(3);
        third.kill();
        first("the node node3 ");
        String advice = doctor().text();
        assertContains(advice, "start it on " + third.address(), "bin/trestle run --config ", "node3.conf\"");
        assertFalse(advice.contains("cluster remove"), advice);
        AdminSocket.Answer records = Objects.requireNonNull(node.tryCommand("dns", "check"));
        assertContains(records.text(), "NOT VERIFIED: node3 did not answer");
        assertEquals(1, records.exit());

        ProcessCluster.delete(third.directory());
        third.start();
        third.awaitConsole();
        site.cluster.join(third, node);
        site.cluster.awaitHealthy();
        assertFalse(doctor().text().contains("is a member twice"), () -> doctor().text());
    }

    @Test
    @Order(13)
    void thePublicAddressIsMissing() {
        node.command("turn", "public-ip", network.privateAddress(1));
        first("FAILURE: outside clients cannot reach the private address that the relay advertises on node1");
    }

    @Test
    @Order(14)
    void theProbeTestsTheRelayOfAnEdge() throws Exception {
        site.addEdge();
        String edge = network.publicAddress(NatSite.EDGE_HOST);
        site.publicZone.publish(replaced(site.publicRecords(), "^(join.* A ).*", "$1" + edge));
        network.blockIncoming("ip daddr " + network.privateAddress(NatSite.EDGE_HOST) + " udp dport " + RANGE);
        assertContains(
                site.probe().text(),
                "SUCCESS: UDP port 3478 of the relay " + edge + " answers",
                "SUCCESS: the join name " + NatSite.JOIN_NAME + " resolves to " + edge
                        + ", which leads to this cluster");
        assertContains(
                doctor().text(), "a firewall drops inbound UDP " + RANGE + " of the relay " + edge + ": 0 of 20");
    }
}

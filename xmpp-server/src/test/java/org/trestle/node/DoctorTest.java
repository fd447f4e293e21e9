package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.callbridge.HandshakeResult;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.address.TransportAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalDirectory;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.turn.checks.RelayAlarms;
import org.trestle.operations.diagnostics.alarms.BridgeAlarms;
import org.trestle.operations.diagnostics.alarms.HostAlarms;
import org.trestle.operations.diagnostics.alarms.ServiceNotRunningAlarms;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.dns.FakeZones;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.operations.sessions.LoginJournal;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.probe.RelayProbeResult.Outcome;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * The doctor's first line names each problem that operators of the legacy product had to find with three consoles and a
 * packet capture.
 */
@Tag("slow")
final class DoctorTest {
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");

    @TempDir
    Path data;

    private FakeNode node;

    @BeforeEach
    void healthy() throws Exception {
        node = new FakeNode(data);
        node.settings().domain("example.com").toCompletableFuture().get(60, TimeUnit.SECONDS);
        node.status = up(TestClusterStatuses.three(NodeRole.FOLLOWER, FakeNode.SECOND, true));
        node.zones.server("10.61.7.53", FakeZones.correctZone());
        node.outside.call("198.51.100.7");
    }

    /** Returns the status with all nodes up. */
    private static ClusterStatus up(ClusterStatus status) {
        return with(
                status,
                status.peers().stream()
                        .map(peer -> TestStatus.peer(
                                peer.id(), peer.name(), peer.cluster(), peer.client(), true, true, Duration.ZERO))
                        .toList());
    }

    private static ClusterStatus with(ClusterStatus status, List<ClusterStatus.Peer> peers) {
        return TestStatus.of(
                status.self(),
                true,
                status.role(),
                status.term(),
                status.leader(),
                status.sinceLeaderChange(),
                status.lastLeaderChange(),
                status.commitIndex(),
                peers,
                null,
                null);
    }

    private String runDoctor(int exit) throws Exception {
        RecordingTerminal terminal = new RecordingTerminal();
        assertEquals(
                exit,
                node.commands().run(new CommandLineInvocation("xmpp", List.of("doctor")), terminal),
                terminal::shown);
        return terminal.shown();
    }

    /** Asserts the cause in the first line, and which of the three server functions are reported as failing. */
    private void assertCause(String cause, String... stopped) throws Exception {
        String output = runDoctor(stopped.length == 0 ? 0 : 1);
        String first = output.lines().findFirst().orElse("");
        assertTrue(first.contains(cause), output);
        assertEquals(
                List.of(stopped),
                output.lines()
                        .filter(line -> line.startsWith("no   "))
                        .map(line -> line.substring(5).split(":")[0])
                        .toList(),
                output);
    }

    private static final String LOGINS = "users can log in";
    private static final String BRIDGES = "call bridges can connect";
    private static final String MEDIA = "media from outside is relayed";

    @Test
    void succeedsOnlyWithEvidence() throws Exception {
        node.status = with(node.status, node.status.peers().subList(0, 1));
        node.zones.server("10.61.7.53", FakeZones.correctZone(".*xmpp[23].*", ""));
        node.callBridges().add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertTrue(runDoctor(0).startsWith("NOT VERIFIED: the call bridge cb1 is not connected"), runDoctor(0));
        node.connected("cb1.example.com");
        assertEquals("""
                SUCCESS: users can log in, call bridges can connect, media from outside is relayed
                yes  users can log in: a user logged in from 198.51.100.7, 0.0 s ago
                yes  call bridges can connect: connected: cb1
                yes  media from outside is relayed: UDP port 3478 of xmpp1 received traffic from 198.51.100.7, 0.0 s ago
                """, runDoctor(0).split("advice: ", -1)[0]);
    }

    @Test
    void aLackOfTrafficIsNotPresentedAsTheCause() throws Exception {
        node = new FakeNode(Files.createDirectory(data.resolve("unused")));
        node.settings().domain("example.com").toCompletableFuture().get(60, TimeUnit.SECONDS);
        makeOnlyMember();
        assertEquals(
                "NOT VERIFIED: no problem was found, but there is no recent evidence that users can log in, or that"
                        + " media from outside is relayed",
                runDoctor(0).lines().findFirst().orElseThrow());
    }

    @Test
    void aPrivateNetworkSucceedsOnlyForWhatItHasVerified() throws Exception {
        node = new FakeNode(Files.createDirectory(data.resolve("private")));
        node.settings().domain("example.com").toCompletableFuture().get(60, TimeUnit.SECONDS);
        makeOnlyMember();
        node.outside.relayHost = "10.61.7.1";
        assertEquals(
                "NOT VERIFIED: no problem was found, but there is no recent evidence that users can log in",
                runDoctor(0).lines().findFirst().orElseThrow());

        node.outside.login("10.61.7.9");
        String report = runDoctor(0);
        assertTrue(
                report.startsWith(
                        "SUCCESS: users can log in; the network is private, so access from outside was not checked\n"),
                report);
        assertTrue(report.contains("?    " + MEDIA + ": not in use\n"), report);
        assertTrue(report.contains("address: outside clients cannot reach the private address"), report);
        RecordingTerminal json = new RecordingTerminal();
        node.commands().run(new CommandLineInvocation("xmpp", List.of("doctor", "--json")), json);
        assertTrue(
                json.shown().contains("{\"question\":\"media\",\"works\":false,\"result\":\"notVerified\"}"),
                json::shown);

        node.outside.login("198.51.100.7");
        assertCause("outside clients cannot reach the private address", MEDIA);
    }

    @Test
    void allBridgesWithoutAConnectorShareOnePieceOfAdvice() throws Exception {
        makeOnlyMember();
        for (String name : List.of("cb1", "cb2", "cb3")) {
            node.callBridges().add(name).toCompletableFuture().get(60, TimeUnit.SECONDS);
            node.connected(name + ".example.com");
        }
        assertEquals(
                List.of("advice: 3 call bridges are connected without a connector, so they can lose stanzas when a"
                        + " node fails: cb1, cb2, cb3"),
                advice().stream().filter(line -> line.contains("connector")).toList());
    }

    private void makeOnlyMember() {
        ClusterStatus three = up(TestClusterStatuses.three(NodeRole.FOLLOWER, FakeNode.SECOND, true));
        node.status = with(three, three.peers().subList(0, 1));
        node.zones.server("10.61.7.53", FakeZones.correctZone(".*xmpp[23].*", ""));
    }

    private List<String> advice() throws Exception {
        return runDoctor(0).lines().filter(line -> line.startsWith("advice: ")).toList();
    }

    @Test
    void adviceChangesNeitherTheVerdictNorTheFindings() throws Exception {
        makeOnlyMember();
        node.callBridges().add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        node.connected("cb1.example.com");
        assertEquals(
                List.of(
                        "advice: no backups are scheduled",
                        "advice: the call bridge cb1 is connected without a connector, so it can lose stanzas when a node fails",
                        "advice: the store has no retention and no total limit, so it can grow until the disks are nearly full",
                        "advice: this node is the only one, so its failure stops the service"),
                advice().stream().sorted().toList());

        RecordingTerminal terminal = new RecordingTerminal();
        List<String> strict = List.of("doctor", "--strict", "--json");
        assertEquals(0, node.commands().run(new CommandLineInvocation("xmpp", strict), terminal));
        String json = terminal.shown();
        assertTrue(json.startsWith("{\"success\":true,"), json);
        assertTrue(json.contains("\"findings\":[],\"unknown\":[],\"result\":\"verified\""), json);
        assertTrue(json.contains("{\"words\":\"no backups are scheduled\",\"cure\":"), json);
    }

    @Test
    void aNodeWithoutAQuorumGivesNoAdvice() throws Exception {
        node.status = TestClusterStatuses.three(NodeRole.NO_QUORUM, FakeNode.SECOND, false);
        assertFalse(runDoctor(1).contains("advice: "), runDoctor(1));
    }

    @Test
    void aNodeThatDoesNotAnswerIsNotASuccess() throws Exception {
        assertTrue(runDoctor(0).startsWith("NOT VERIFIED: xmpp3 did not answer"), runDoctor(0));
    }

    @Test
    void recordsAreNotVerifiedIfNoResolverAnswers() throws Exception {
        node.zones.failing("10.61.7.53", Integer.MAX_VALUE);
        assertTrue(runDoctor(0).contains("?    users can log in: not verified: no resolver answered"), runDoctor(0));
    }

    @Test
    void aRecordIsMissing() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone("_xmpp-component.*", ""));
        assertCause("_xmpp-component._tcp.example.com has no SRV record", BRIDGES);
        assertTrue(
                runDoctor(1).contains("IN SRV  0 1 5223 xmpp2.example.com."), "the remedy shows the record to publish");
    }

    @Test
    void aMissingRecordSaysNothingAboutTheFailoverOfConnectedBridges() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone("_xmpp-component.*", ""));
        node.zones.bridgesConnected = true;
        assertCause("has no SRV record");
        assertFalse(runDoctor(0).contains("cannot fail over"), runDoctor(0));
    }

    @Test
    void theRecordForClientsIsMissing() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone("_xmpps?-client.*", ""));
        assertCause("_xmpp-client._tcp.example.com has no SRV record", LOGINS);
    }

    @Test
    void resolverFailsIntermittently() throws Exception {
        node.zones.server("10.61.7.54", FakeZones.correctZone()).failing("10.61.7.54", 2);
        assertCause("the resolver 10.61.7.54 fails intermittently");
    }

    @Test
    void aRecordHasTheWrongPort() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone(" 5223 ", " 5222 "));
        assertCause("names port 5222, which should be 5223", BRIDGES);
    }

    @Test
    void wrongPortOutranksLongTtl() throws Exception {
        node.zones.server(
                "10.61.7.53",
                FakeZones.correctZone(" 300 ", " 86400 ", "(_xmpp-component.*) 5223 (xmpp1.*)", "$1 5222 $2"));
        assertCause("names port 5222, which should be 5223");
        assertTrue(runDoctor(0).contains("(TTL 86400)"), runDoctor(0));
    }

    @Test
    void aTargetHasNoAddress() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone("^xmpp\\d.*", ""));
        assertCause("names a host that has no address: xmpp1.example.com", LOGINS, BRIDGES);
    }

    @Test
    void aResolverHasAnOldAnswer() throws Exception {
        node.zones.server(
                "10.61.8.53",
                FakeZones.correctZone("_xmpp-client.*xmpp3.*", "", "_xmpp-client(.*) 300 ", "_xmpp-client$1 3000 "));
        assertCause("resolvers disagree about _xmpp-client._tcp.example.com");
    }

    @Test
    void thePublicNameLeadsElsewhere() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone("A 10.61.7.\\d", "A 203.0.113.9"));
        assertCause("leads to 203.0.113.9, which is not a known address of any node of this cluster");
    }

    @Test
    void aCallBridgeHasTheSecretOfAnother() throws Exception {
        ReplicatedCallBridgeStore bridges = new ReplicatedCallBridgeStore(new LocalTables(), new SecureRandom());
        bridges.add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        Secret others = bridges.add("cb3")
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS)
                .secret();
        LoginJournal journal = new LoginJournal(Runnable::run, NOW::toEpochMilli, UserEventListener.NONE);
        HandshakeResult verdict = bridges.check("cb1", "id", sha1("id" + others.reveal()));
        journal.ofComponents()
                .refused(
                        new InetSocketAddress("10.61.7.20", 4000),
                        "cb1.example.com",
                        verdict.label(),
                        verdict.description());
        LocalDirectory directory = new LocalDirectory();
        BridgeLoginRecoveryTracker settled = new BridgeLoginRecoveryTracker(bridges, directory, () -> NOW);
        node.localAlarms.addAll(new BridgeAlarms(
                        bridges, () -> List.of("example.com"), directory, journal::refusals, settled, () -> NOW)
                .now());
        assertCause("cb3", BRIDGES);
        assertTrue(runDoctor(1).startsWith("FAILURE: the call bridge cb1.example.com at 10.61.7.20 cannot connect"));
        assertTrue(!runDoctor(1).contains(others.reveal()));
    }

    @Test
    void reportsAlarmsOfOtherNodes() throws Exception {
        node.remoteAlarms.add(new Alarm(
                HostAlarms.DISK_FULL,
                "xmpp2",
                "error",
                "the disk of /data is full: 12 MiB are free",
                "free some space on it"));
        assertCause("xmpp2: the disk of /data is full");
        node.remoteAlarms.set(
                0,
                new Alarm(
                        ServiceNotRunningAlarms.XMPP_DISABLED,
                        "xmpp2",
                        "error",
                        "XMPP is switched off on xmpp2",
                        "type"));
        assertTrue(runDoctor(0).startsWith("WARNING: XMPP is switched off on xmpp2 "), "it is named once");
        node.remoteAlarms.clear();
        Alarm refused = new Alarm(
                BridgeAlarms.BRIDGE_REFUSED,
                "cb1",
                "error",
                "the call bridge cb1 cannot connect",
                "give it the secret");
        node.remoteAlarms.add(refused);
        assertCause("xmpp2: the call bridge cb1 cannot connect", BRIDGES);
        node.localAlarms.add(refused);
        assertTrue(runDoctor(1).startsWith("FAILURE: the call bridge cb1 cannot connect"), runDoctor(1));
        assertTrue(!runDoctor(1).contains("xmpp2"), "the same problem is reported once");
    }

    private static String sha1(String text) throws Exception {
        byte[] digest = java.security.MessageDigest.getInstance("SHA-1")
                .digest(text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
        return java.util.HexFormat.of().formatHex(digest);
    }

    @Test
    void aNodeIsLost() throws Exception {
        node.status = TestClusterStatuses.three(NodeRole.FOLLOWER, FakeNode.SECOND, true);
        assertCause("the node xmpp3 (10.61.7.3:5290) is unreachable");
    }

    @Test
    void aClusterOfTwoNodesIsReported() throws Exception {
        node.status = with(node.status, node.status.peers().subList(0, 2));
        node.zones.server("10.61.7.53", FakeZones.correctZone(".*xmpp3.*", ""));
        assertCause("this cluster has two voting nodes: losing either one stops both");
        assertTrue(runDoctor(0).contains("xmpp cluster invite"), "the remedy names a command");
    }

    @Test
    void duplicateMember() throws Exception {
        ClusterStatus three = node.status;
        NodeAddress place = three.peers().get(1).cluster();
        ClusterStatus.Peer ghost = TestStatus.peer(
                FakeNode.GONE, "xmpp2", place, three.peers().get(1).client(), true, true, Duration.ZERO);
        node.status = with(
                three,
                java.util.stream.Stream.concat(three.peers().stream(), java.util.stream.Stream.of(ghost))
                        .toList());
        assertCause("10.61.7.2:5290 is a member twice");
    }

    @Test
    void theMajorityIsLost() throws Exception {
        node.status = TestClusterStatuses.three(NodeRole.NO_QUORUM, FakeNode.SECOND, false);
        assertCause("has no quorum and refuses connections: 1 of 3 nodes are reachable", LOGINS, BRIDGES);
    }

    @Test
    void aRelayRefusesCredentials() throws Exception {
        RelayEventLogger journal = new RelayEventLogger(NOW::toEpochMilli);
        TransportAddress client = TransportAddress.of(new InetSocketAddress("192.0.2.7", 4000));
        journal.refused(new FiveTuple(client, client, Transport.UDP), "bridge", RelayRefusal.WRONG_PASSWORD, "");
        node.localAlarms.addAll(new RelayAlarms(journal, () -> NOW).now());
        assertCause("the relay of this node has refused the user \"bridge\" at 192.0.2.7: wrong password");
    }

    @Test
    void credentialsHaveExpired() throws Exception {
        RelayEventLogger journal = new RelayEventLogger(NOW::toEpochMilli);
        TransportAddress client = TransportAddress.of(new InetSocketAddress("192.0.2.7", 4000));
        journal.refused(new FiveTuple(client, client, Transport.UDP), "bridge", RelayRefusal.EXPIRED, "");
        node.localAlarms.addAll(new RelayAlarms(journal, () -> NOW).now());
        assertCause("the relay of this node has refused the user \"bridge\" at 192.0.2.7: the credential has expired");
    }

    @Test
    void relayedPortsAreBlockedOnTheWayInOrOut() throws Exception {
        node.turn.verdict =
                new RelayProbeResult(Outcome.NOTHING_ARRIVED, "nothing arrived: does a firewall drop UDP?", -1, 0);
        assertCause("nothing arrived", MEDIA);
        assertTrue(runDoctor(1).contains("24000-29999"), "the remedy names the ports to open");
        node.turn.verdict = new RelayProbeResult(Outcome.REPLY_LOST, "reply lost: is its public address wrong?", -1, 0);
        assertCause("reply lost", MEDIA);
    }

    @Test
    void thePortOfARelayIsBlocked() throws Exception {
        ProbeTarget relay = new ProbeTarget("xmpp2", new InetSocketAddress("10.61.7.2", 3478), Protocol.UDP);
        node.turn.verdict =
                new RelayProbeResult(Outcome.NOTHING_ARRIVED, "relay " + relay + " does not answer", -1, 0, relay);
        assertCause("relay xmpp2 (UDP 10.61.7.2 port 3478) does not answer", MEDIA);
        assertTrue(runDoctor(1).contains("allow UDP to port 3478 of xmpp2 in the firewall"), runDoctor(1));
    }

    @Test
    void firewallBlocksClientsAndCallBridges() throws Exception {
        node.blockedPorts.put(5223, "no answer");
        assertCause("no other node can reach port 5223 of xmpp1, xmpp2: no answer", BRIDGES);
        node.blockedPorts.put(5222, "Connection refused");
        assertCause("no other node can reach port 5222 of xmpp1, xmpp2: Connection refused", LOGINS, BRIDGES);
        node.change(node.state().withEnabled(false));
        assertCause("XMPP is disabled on this node", LOGINS, BRIDGES);
    }

    @Test
    void theCertificateIsForAnotherName() throws Exception {
        node.objections =
                List.of("clients of example.com refuse the certificate a.crt: it is for a.net, not for example.com");
        assertCause("it is for a.net, not for example.com", LOGINS, BRIDGES);
    }

    @Test
    void clockSkewExplainsRefusedCredentials() throws Exception {
        node.hostFindings.add(new DiagnosticFinding(
                Layer.MACHINE, Set.of(), "the clock of xmpp3 is off", "set it", Set.of(HealthCheckCategory.MEDIA)));
        assertCause("the clock of xmpp3 is off");
        node.turn.verdict = new RelayProbeResult(Outcome.REFUSED, "relay xmpp3 answered 401", -1, 401);
        assertCause("the clock of xmpp3 is off", MEDIA);
    }

    @Test
    void certificateLacksTheNameThatCallBridgesUse() throws Exception {
        node.certified = host -> !host.startsWith("xmpp2");
        node.callBridges().add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertCause("the certificate of xmpp2.example.com is for example.com, not for xmpp2.example.com", BRIDGES);
        node.connected("cb1.example.com");
        assertCause("the certificate of xmpp2.example.com is for example.com, not for xmpp2.example.com");
    }

    @Test
    void theDiskIsFull() throws Exception {
        node.hostFindings.addAll(new HostResources(data, 12 << 20, 100, 1024).findings());
        assertCause("the disk of " + data + " is full: 12 MiB are free", LOGINS, BRIDGES, MEDIA);
    }

    @Test
    void noFileCanBeOpened() throws Exception {
        node.hostFindings.addAll(new HostResources(data, 1L << 40, 1020, 1024).findings());
        assertCause("1020 of 1024 file descriptors in use", LOGINS, BRIDGES, MEDIA);
    }

    @Test
    void lowerLayerIsReportedFirst() throws Exception {
        node.zones.server("10.61.7.53", FakeZones.correctZone("_xmpp.*", ""));
        node.status = TestClusterStatuses.three(NodeRole.NO_QUORUM, FakeNode.SECOND, false);
        node.hostFindings.addAll(new HostResources(data, 12 << 20, 100, 1024).findings());
        assertCause("is full", LOGINS, BRIDGES, MEDIA);
    }

    @Test
    void disabledOrRedirectingService() throws Exception {
        node.change(node.state().withEnabled(false));
        assertCause("XMPP is disabled on this node", LOGINS, BRIDGES);
        node.change(node.state().withEnabled(true));
        node.drain("xmpp9.example.com");
        assertCause("this node accepts no clients: it redirects them to xmpp9.example.com");
    }

    @Test
    void anAddressOfIpv6IsLookedUp() throws Exception {
        node.zones.server("10.61.7.53", "xmpp1.example.com. 300 IN AAAA 2001:db8:1:2:3:4:5:6");
        RecordingTerminal terminal = new RecordingTerminal();
        node.commands().run(new CommandLineInvocation("dns", List.of("lookup", "aaaa", "xmpp1.example.com")), terminal);
        assertTrue(terminal.shown().contains("2001:db8:1:2:3:4:5:6"), terminal::shown);
    }

    @Test
    void aRoundTripThatIsTooLongForTheTimeoutsNamesTheValuesToSet() throws Exception {
        node.sites.layout("east west far");
        String report = runDoctor(0);
        assertTrue(report.contains("a round trip to xmpp3 takes 200 ms"), report);
        assertTrue(
                report.contains(
                        "set trestle.cluster.election = 800 ms and trestle.cluster.request = 1000 ms on every member"),
                report);

        node.sites.layout("east west north");
        assertFalse(runDoctor(0).contains("trestle.cluster.election"));
    }

    @Test
    void aSiteThatWouldTakeTheClusterDownNowIsReported() throws Exception {
        node.sites.layout("east west witness");
        assertFalse(runDoctor(0).contains("the cluster stops"));

        node.sites.layout("east west witness-");
        String report = runDoctor(0);
        assertTrue(report.contains("if site east fails now, the cluster stops until another site takes over"), report);
    }

    @Test
    void aWitnessThatAnswersNoQueryCausesNoFinding() throws Exception {
        node.sites.layout("east west witness");
        node.zones.server("10.61.7.53", FakeZones.correctZone(".*xmpp3.*", ""));
        String report = runDoctor(0);
        assertFalse(report.contains("xmpp3") || report.contains("10.61.7.3"), report);
    }
}

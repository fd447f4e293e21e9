package org.trestle.runtime.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.feature.turn.DataDroppingProxy;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.TestHosts;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.probe.RelayProbeResult.Outcome;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.relay.RelayRefusal;

/** Tests a relay as a node runs it, and the results of probing it. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
final class EmbeddedTurnRelayTest {
    private static final long SECONDS = 30;

    /**
     * Requests wait five seconds before the first retransmission, so that a slow host is not mistaken for packet loss.
     */
    private static final int TIMEOUT_FACTOR = 20;

    private static final ProbeLogin LOGIN = new ProbeLogin("bench", "secret");

    @TempDir
    Path directory;

    private final RelayEventLogger journal = new RelayEventLogger(System::currentTimeMillis);
    private EmbeddedTurnRelay relay;

    @BeforeEach
    void start() throws Exception {
        TurnConfig config = TurnOptions.read(
                ConfigFile.read(Files.writeString(directory.resolve("turn.conf"), """
                            trestle.turn {
                              listen = ["127.0.0.1"]
                              port = %d
                              tls-port = null
                              users = ["bench:secret"]
                              relay-ports = "31000-31999"
                              quotas.allocations-per-user = 2
                              quotas.allocations-per-address = 3
                            }
                            """.formatted(freePort()))));
        SniKeyManager keys = new SniKeyManager(new SelfSignedIdentityStore(directory, new SecureRandom())
                .identity(List.of("127.0.0.1"), Instant.now()));
        CredentialSnapshot snapshot = CredentialSnapshot.of(config.users());
        relay = EmbeddedTurnRelay.start(
                        RelayAddressPlanner.plan(
                                new RelayAddressPlanner.Request(
                                        config, LocalTurnSettings.AS_CONFIGURED, "127.0.0.1", "127.0.0.1"),
                                HostNetwork.EMPTY,
                                publicName -> List.of()),
                        new EmbeddedTurnRelay.Dependencies(
                                "trestle",
                                () -> snapshot,
                                RevokedLogins.NONE,
                                AlternateServers.NONE,
                                journal,
                                keys,
                                Set.of(5222),
                                List::of))
                .toCompletableFuture()
                .get(SECONDS, TimeUnit.SECONDS);
    }

    @AfterEach
    void stop() throws Exception {
        relay.stop("the test is over").toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void publicAddressNeedsARelayAddressOfItsFamily() {
        RelayAddressPlan plan = relay.plan();
        LocalTurnSettings outside = LocalTurnSettings.AS_CONFIGURED.withPublicAddress("2001:db8::9");
        String refusal = String.valueOf(assertThrows(
                        ConsoleException.class,
                        () -> RelayAddressPlanner.plan(
                                new RelayAddressPlanner.Request(plan.config(), outside, "127.0.0.1", "127.0.0.1"),
                                HostNetwork.EMPTY,
                                publicName -> List.of()))
                .getMessage());
        assertTrue(refusal.startsWith("the relay has no IPv6 address that 2001:db8::9 could map to"), refusal);
    }

    private static int freePort() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        while (true) {
            try (DatagramSocket datagrams = new DatagramSocket(0, loopback);
                    ServerSocket stream = new ServerSocket()) {
                stream.bind(new InetSocketAddress(loopback, datagrams.getLocalPort()));
                return datagrams.getLocalPort();
            } catch (java.net.BindException taken) {
                continue;
            }
        }
    }

    private ProbeTarget target(Protocol transport) {
        return new ProbeTarget(
                "node1", new InetSocketAddress("127.0.0.1", relay.plan().port()), transport);
    }

    private RelayProbeResult probe(ProbeLogin login, Protocol transport) {
        return new RelayProbe(login, new SecureRandom(), TIMEOUT_FACTOR).run(target(transport), target(transport));
    }

    @Test
    void relaysOverEachTransportOnOnePort() throws Exception {
        for (Protocol transport : List.of(Protocol.TCP, Protocol.TLS)) {
            RelayProbeResult verdict = probe(LOGIN, transport);
            assertEquals(Outcome.RELAYED, verdict.outcome(), verdict.message());
        }
        RelayUsage usage = relay.usage().toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
        assertTrue(usage.count(Count.PACKETS_TO_PEER) >= 4, usage::toString);
        assertTrue(usage.count(Count.BYTES_TO_CLIENT) >= 4 * 32, usage::toString);
        assertEquals("static user", journal.keys().keySet().iterator().next());
    }

    @Test
    void relaysOverUdp() {
        RelayProbeResult verdict = probe(LOGIN, Protocol.UDP);
        assertEquals(Outcome.RELAYED, verdict.outcome(), verdict.message());
    }

    private int move(RelayAddressPlan next) throws Exception {
        return relay.move(next).toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
    }

    private RelayAddressPlan planned(LocalTurnSettings state) throws Exception {
        RelayAddressPlan plan = relay.plan();
        return RelayAddressPlanner.plan(
                new RelayAddressPlanner.Request(plan.config(), state, "127.0.0.1", "127.0.0.1"),
                TestHosts.host(""),
                publicName -> List.of());
    }

    /** Nothing listens on the public address, as behind a NAT without hairpinning. */
    @Test
    void allocationsReachEachOtherAtAnUnreachablePublicAddress() throws Exception {
        move(planned(LocalTurnSettings.AS_CONFIGURED.withPublicAddress("127.0.9.1")));
        RelayProbeResult verdict = probe(LOGIN, Protocol.UDP);
        assertEquals(Outcome.RELAYED, verdict.outcome(), verdict.message());
        assertTrue(verdict.message().contains("127.0.9.1"), verdict.message());
    }

    @Test
    void announcesADirectHostOnlyIfClusterTrafficUsesTheSameAddress() throws Exception {
        RelayAddressPlan plan = planned(LocalTurnSettings.AS_CONFIGURED.withPublicAddress("127.0.9.1"));
        assertEquals("127.0.0.1", NatBypassRoutePlanner.directHost(plan, NatBypassRoutePlanner.resolve("127.0.0.1")));
        assertEquals("", NatBypassRoutePlanner.directHost(plan, NatBypassRoutePlanner.resolve("127.0.9.1")));
    }

    /** An operator may specify the relay's current addresses in a different way. */
    @Test
    void equivalentSettingsDoNotMoveTheRelay() throws Exception {
        LocalTurnSettings configured = LocalTurnSettings.AS_CONFIGURED;
        for (LocalTurnSettings same : List.of(
                configured.withPublicAddress(""), configured.withTlsPort(0), configured.withListen(List.of("lo")))) {
            assertTrue(planned(same).hasSameAddresses(relay.plan()), same::toString);
        }
        assertEquals(0, move(planned(configured.withListen(List.of("lo")))));
        assertEquals(List.of("lo"), relay.plan().listenSpecs());
    }

    @Test
    void aRelayThatRunsGetsAnotherPortForTls() throws Exception {
        int port = freePort();
        assertEquals(0, move(planned(LocalTurnSettings.AS_CONFIGURED.withTlsPort(port))));
        ProbeTarget secured = new ProbeTarget("node1", new InetSocketAddress("127.0.0.1", port), Protocol.TLS);
        RelayProbeResult verdict = new RelayProbe(LOGIN, new SecureRandom(), TIMEOUT_FACTOR).run(secured, secured);
        assertEquals(Outcome.RELAYED, verdict.outcome(), verdict.message());
        assertEquals(port, relay.plan().tlsPort());
    }

    @Test
    void aRefusalHasItsCodeOnTheWireAndItsCauseInTheJournal() {
        RelayProbeResult wrong = probe(new ProbeLogin("bench", "another"), Protocol.TCP);
        assertEquals(Outcome.REFUSED, wrong.outcome(), wrong.message());
        assertEquals(401, wrong.code());
        assertEquals(RelayRefusal.WRONG_PASSWORD, journal.refusals().get(0).cause());
        RelayProbeResult unknown = probe(new ProbeLogin("nobody", "secret"), Protocol.TCP);
        assertEquals(401, unknown.code());
        assertTrue(journal.refusals().stream().anyMatch(line -> line.cause() == RelayRefusal.UNKNOWN_USER));
    }

    /** Simulates a firewall that drops only the peers' replies. */
    @Test
    void lostReplyIsDistinguishedFromALostPacket() throws Exception {
        try (DataDroppingProxy deaf = new DataDroppingProxy(target(Protocol.UDP).address())) {
            ProbeTarget behind = new ProbeTarget("node1", deaf.address(), Protocol.UDP);
            RelayProbeResult verdict = new RelayProbe(LOGIN, new SecureRandom(), 4).run(behind, target(Protocol.TCP));
            assertEquals(Outcome.REPLY_LOST, verdict.outcome(), verdict.message());
            assertTrue(verdict.message().startsWith("reply lost: packets go from "), verdict.message());
        }
    }

    @Test
    void nothingAnswersAtAClosedPort() throws Exception {
        ProbeTarget closed = new ProbeTarget("node9", new InetSocketAddress("127.0.0.1", freePort()), Protocol.TCP);
        RelayProbeResult verdict =
                new RelayProbe(LOGIN, new SecureRandom(), TIMEOUT_FACTOR).run(closed, target(Protocol.TCP));
        assertEquals(Outcome.NOTHING_ARRIVED, verdict.outcome(), verdict.message());
        assertTrue(verdict.message().contains("node9"), verdict.message());
    }
}

package org.trestle.node;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.feature.turn.ClusterRelayProber;
import org.trestle.feature.turn.ClusterRelayRegistry;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.operations.xmpp.XmppAdminOperations;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.RelayCapacity;
import org.trestle.runtime.relay.TestRelays;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.DropReason;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;

/** A fake relay that follows commands; its users and keys are real. */
final class FakeTurn implements TurnAdminOperations {
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");

    private final ReplicatedTurnCredentialStore tables;
    private final XmppAdminOperations node;
    private final RelayEventLogger journal = new RelayEventLogger(NOW::toEpochMilli);
    int allocations;
    private RelayUsage usage = RelayUsage.NONE;
    private List<AllocationView> views = List.of();
    private Duration wait = Duration.ZERO;
    private boolean draining;

    FakeTurn(ReplicatedTurnCredentialStore tables, XmppAdminOperations node) {
        this.tables = tables;
        this.node = node;
    }

    @Override
    public void begin() {}

    @Override
    public void close() {}

    @Override
    public void setRedirecting(boolean on) {}

    @Override
    public List<Instant> allocationStartTimes() {
        return Stream.iterate(NOW.minusSeconds(2040), begin -> begin.plusSeconds(900))
                .limit(allocations)
                .toList();
    }

    @Override
    public boolean enabled() {
        return state().enabled() != Boolean.FALSE;
    }

    @Override
    public LocalTurnSettings state() {
        return node.state().turn();
    }

    @Override
    public void change(LocalTurnSettings after) throws ConsoleException {
        node.change(node.state().withTurn(after));
    }

    @Override
    public ReplicatedTurnCredentialStore shared() {
        return tables;
    }

    @Override
    public String realm() {
        String realm = tables.realm();
        return realm == null ? "trestle" : realm;
    }

    @Override
    public RelayEventLogger journal() {
        return journal;
    }

    @Override
    public @Nullable RelayCapacity capacity() {
        return null;
    }

    @Override
    public RelayStatus status() {
        LocalTurnSettings turn = state();
        LocalNodeSettings.Certificate certificate = turn.certificate();
        Integer tlsPort = turn.tlsPort();
        List<String> listen = turn.listen();
        boolean running = enabled() || draining && allocations > 0;
        return new RelayStatus(
                running,
                running ? "TURN server running" : "TURN server not running (disabled; \"turn enable\" starts it)",
                listen == null ? List.of("0.0.0.0") : listen,
                "10.61.7.1",
                turn.publicAddress() == null || turn.publicAddress().isEmpty() ? null : turn.publicAddress(),
                3478,
                tlsPort == null ? 5349 : tlsPort,
                0,
                "24000-29999",
                turn.name() == null ? "" : turn.name(),
                !"turn9.example.com".equals(turn.name()),
                certificate == null ? "self.key" : certificate.key(),
                certificate == null ? "self.crt" : certificate.certificate(),
                certificate == null ? null : certificate.bundle(),
                allocations,
                draining ? NOW.plus(wait) : null);
    }

    @Override
    public int endedByMoves() {
        return 0;
    }

    @Override
    public List<AllocationView> allocations() {
        return views;
    }

    @Override
    public RelayUsage usage() {
        return usage;
    }

    /** Simulates two clients with allocations and two refused clients. */
    void inUse() {
        usage = new RelayUsage(
                2,
                Map.of(Transport.UDP, 1, Transport.TLS, 1),
                new TreeMap<>(Map.of(
                        "alice@example.com", new RelayUsage.User(1, 10, 1200, 20, 2400),
                        "bench", new RelayUsage.User(1, 1, 120, 0, 0))),
                Map.of(Count.PACKETS_TO_PEER, 11L, Count.BYTES_TO_PEER, 1320L, Count.PACKETS_TO_CLIENT, 20L),
                Map.of(RelayRefusal.UNKNOWN_USER, 1L),
                Map.of(DropReason.NO_PERMISSION, 7L));
        FiveTuple client = new FiveTuple(address("198.51.100.7"), address("10.61.7.1"), Transport.UDP);
        views = List.of(new AllocationView(
                1,
                client,
                "1795318200:alice@example.com",
                "alice@example.com",
                "epoch 2",
                List.of(address("10.61.7.1")),
                0,
                600,
                List.of(address("203.0.113.9").ip(), address("2001:db8::9").ip()),
                new AllocationView.Counts(10, 1200, 20, 2400, 0)));
        views.forEach(journal::opened);
        journal.refused(client, "eve", RelayRefusal.UNKNOWN_USER, "");
        journal.refused(client, null, RelayRefusal.BAD_REQUEST, "an attribute is too long");
        journal.dropped(client, "bench", DropReason.NO_PERMISSION, 7);
    }

    private static TransportAddress address(String ip) {
        return TransportAddress.of(new InetSocketAddress(ip, 3478));
    }

    @Override
    public List<ClusterRelayRegistry.KnownRelay> relays() {
        TurnConfig.PortRange ports = new TurnConfig.PortRange(24000, 29999);
        String name = "turn1.example.com";
        AdvertisedRelayStatus first = new AdvertisedRelayStatus(
                FakeNode.SELF, "10.61.7.1", 3478, 5349, 0, true, ports, name, name, 3, "", "");
        return List.of(
                new ClusterRelayRegistry.KnownRelay(first, "xmpp1", true),
                new ClusterRelayRegistry.KnownRelay(
                        TestRelays.relay(FakeNode.SECOND, "10.61.7.2", 3478, 0, false, 20), "xmpp2", true),
                new ClusterRelayRegistry.KnownRelay(
                        TestRelays.relay(FakeNode.THIRD, "10.61.7.3", 3478, 5349, 443, true, 0), "xmpp3", false));
    }

    @Override
    public void drain(Duration deadline) {
        wait = deadline;
        draining = true;
        if (deadline.isZero()) {
            allocations = 0;
        }
    }

    @Override
    public void resume() {
        draining = false;
    }

    @Override
    public void restart() {}

    /** The result of a probe; null for success. */
    @Nullable
    RelayProbeResult verdict;

    @Override
    public List<ClusterRelayProber.ProbeReport> probe(String from, String to, List<Protocol> ways) {
        ClusterRelayProber.ProbeReport relayed = new ClusterRelayProber.ProbeReport(
                "xmpp1",
                "xmpp2",
                ProbeTarget.Protocol.UDP,
                new RelayProbeResult(RelayProbeResult.Outcome.RELAYED, "relayed: there and back in 2 ms", 2, 0));
        if (!from.isEmpty()) {
            return List.of(
                    verdict == null
                            ? relayed
                            : new ClusterRelayProber.ProbeReport(from, to, ProbeTarget.Protocol.UDP, verdict));
        }
        return List.of(
                relayed,
                new ClusterRelayProber.ProbeReport(
                        "xmpp1",
                        "xmpp2",
                        ProbeTarget.Protocol.TCP,
                        new RelayProbeResult(RelayProbeResult.Outcome.REFUSED, "refused: 401", -1, 401)));
    }

    @Override
    public Instant now() {
        return NOW;
    }
}

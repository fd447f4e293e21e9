package org.trestle.feature.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.TestRelays;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.policy.RelayAddressAndPortRange;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.Transport;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;

final class ClusterRelayRegistryTest {
    private static final NodeId SELF = new NodeId("1f00000000000001");
    private static final NodeId SECOND = new NodeId("2f00000000000002");
    private static final NodeId THIRD = new NodeId("3f00000000000003");

    private final LocalTables rows = new LocalTables();
    private final ReplicatedTurnCredentialStore tables = new ReplicatedTurnCredentialStore(rows, new SecureRandom());
    private final Set<NodeId> down = new HashSet<>();
    private boolean serving = true;
    private @Nullable ClusterListener witness;
    private @Nullable Consumer<Boolean> servingListener;
    private final ClusterRelayRegistry relays =
            new ClusterRelayRegistry(new ThreeNodeCluster(), tables, new FrozenTimers(), new SimpleMeterRegistry());
    private final List<String> notifications = new ArrayList<>();

    @BeforeEach
    void announce() {
        relays.onChange(() -> notifications.add("changed"));
        announce(SECOND, true, 40);
        announce(THIRD, true, 5);
        relays.refresh();
        notifications.clear();
    }

    private void announce(NodeId node, boolean accepting, int load) {
        int number = node.value().charAt(0) - '0';
        done(tables.announce(TestRelays.relay(node, "10.61.7." + number, 3478, 5349, accepting, load)));
    }

    private static void done(java.util.concurrent.CompletionStage<?> stage) {
        stage.toCompletableFuture().join();
    }

    private List<String> hosts() {
        return relays.services().stream().map(Service::host).distinct().toList();
    }

    private static FiveTuple client(Transport transport) {
        return client(transport, 3478);
    }

    private static FiveTuple client(Transport transport, int port) {
        return new FiveTuple(
                TransportAddress.of(new InetSocketAddress("192.0.2.7", 1000)),
                TransportAddress.of(new InetSocketAddress("10.61.7.1", port)),
                transport);
    }

    @Test
    void leastLoadedRelayComesFirstWithAllTransports() {
        assertEquals(List.of("10.61.7.3", "10.61.7.2"), hosts());
        assertEquals(
                List.of(
                        new Service("turn", "udp", "10.61.7.3", 3478),
                        new Service("turn", "tcp", "10.61.7.3", 3478),
                        new Service("turns", "tcp", "10.61.7.3", 5349),
                        new Service("stun", "udp", "10.61.7.3", 3478)),
                relays.services().subList(0, 4));
    }

    @Test
    void theIpv6AddressOfAnotherRelayIsOfferedAndIsAnAlternate() {
        done(tables.announce(new AdvertisedRelayStatus(
                SECOND, "10.61.7.2", 3478, 0, 0, true, new PortRange(50_000, 50_100), "", "", 40, "", "2001:db8::2")));
        relays.refresh();
        assertTrue(relays.services().contains(new Service("turn", "udp", "2001:db8::2", 3478, true)));
        FiveTuple client = new FiveTuple(
                TransportAddress.of(new InetSocketAddress("2001:db8::9", 1000)),
                TransportAddress.of(new InetSocketAddress("2001:db8::1", 3478)),
                Transport.UDP);
        assertEquals(TransportAddress.of(new InetSocketAddress("2001:db8::2", 3478)), relays.alternateFor(client));
    }

    @Test
    void relayOfADownNodeIsWithdrawnAndClientsAreNotified() {
        down.add(THIRD);
        relays.refresh();
        assertEquals(List.of("10.61.7.2"), hosts());
        assertEquals(List.of("10.61.7.2"), relays.otherNodes());
        assertEquals(List.of("changed"), notifications);
        down.clear();
        relays.refresh();
        assertEquals(2, hosts().size());
        assertEquals(2, notifications.size());
    }

    @Test
    void theRelaysOfTheOwnSiteComeFirstUnlessTheyAreFull() {
        Map.of(SELF, "east", SECOND, "east", THIRD, "west")
                .forEach((node, site) -> done(rows.commit(Sites.record(Change.of(), node, new Placement(site, false))
                        .build())));
        relays.refresh();
        assertEquals(List.of("10.61.7.2", "10.61.7.3"), hosts());
        assertEquals(List.of("10.61.7.2", "10.61.7.3"), relays.otherNodes());
        assertEquals(
                List.of("west", "east"),
                relays.offers(null, "west").stream()
                        .map(offer -> offer.site())
                        .distinct()
                        .toList());
        assertEquals(List.of(), notifications);

        announce(SECOND, true, 95);
        relays.refresh();
        assertEquals(List.of("10.61.7.3", "10.61.7.2"), hosts());
    }

    @Test
    void drainingRelayIsNotOffered() {
        announce(THIRD, false, 5);
        relays.refresh();
        assertEquals(List.of("10.61.7.2"), hosts());
        assertEquals("10.61.7.2:3478", String.valueOf(relays.alternateFor(client(Transport.UDP))));
    }

    @Test
    void onlyTheOrderChangesWithTheLoad() {
        announce(SECOND, true, 0);
        relays.refresh();
        assertEquals(List.of("10.61.7.2", "10.61.7.3"), hosts());
        assertEquals(List.of(), notifications);
    }

    @Test
    void anAlternateSupportsTheClientsTransportAndFamily() {
        assertEquals("10.61.7.3:3478", String.valueOf(relays.alternateFor(client(Transport.TCP))));
        assertEquals("10.61.7.3:5349", String.valueOf(relays.alternateFor(client(Transport.TLS))));
        FiveTuple ipv6 = new FiveTuple(
                TransportAddress.of(new InetSocketAddress("2a00::1", 1000)),
                TransportAddress.of(new InetSocketAddress("2a00::2", 3478)),
                Transport.UDP);
        assertNull(relays.alternateFor(ipv6));
    }

    @Test
    void aSharedPortIsOfferedForTlsToo() {
        done(tables.announce(TestRelays.relay(THIRD, "10.61.7.3", 3478, 0, 443, true, 5)));
        relays.refresh();
        assertEquals(
                List.of(
                        new Service("turn", "udp", "10.61.7.3", 3478),
                        new Service("turn", "tcp", "10.61.7.3", 3478),
                        new Service("turns", "tcp", "10.61.7.3", 443),
                        new Service("stun", "udp", "10.61.7.3", 3478)),
                relays.services().subList(0, 4));
    }

    /** Browsers do not accept a certificate for an IP address. Transports without a certificate use the address. */
    @Test
    void tlsServicesUseTheRelayName() {
        done(tables.announce(new AdvertisedRelayStatus(
                THIRD, "10.61.7.3", 3478, 5349, 443, true, TestRelays.PORTS, "", "turn3.example.com", 5, "", "")));
        relays.refresh();
        assertEquals(
                List.of(
                        new Service("turn", "udp", "10.61.7.3", 3478),
                        new Service("turn", "tcp", "10.61.7.3", 3478),
                        new Service("turns", "tcp", "turn3.example.com", 5349),
                        new Service("turns", "tcp", "turn3.example.com", 443),
                        new Service("stun", "udp", "10.61.7.3", 3478)),
                relays.services().subList(0, 5));
        assertTrue(relays.services().contains(new Service("turns", "tcp", "10.61.7.2", 5349)));
        assertEquals("10.61.7.3:5349", String.valueOf(relays.alternateFor(client(Transport.TLS))));
    }

    @Test
    void sharedPortClientIsRedirectedToASharedPort() {
        done(tables.announce(TestRelays.relay(THIRD, "10.61.7.3", 3478, 5349, 443, true, 5)));
        relays.begin(() -> TestRelays.relay(SELF, "10.61.7.1", 3478, 5349, 443, true, 0));
        assertEquals("10.61.7.3:443", String.valueOf(relays.alternateFor(client(Transport.TLS, 443))));
        assertEquals("10.61.7.3:443", String.valueOf(relays.alternateFor(client(Transport.TCP, 443))));
        assertEquals("10.61.7.3:5349", String.valueOf(relays.alternateFor(client(Transport.TLS, 5349))));
        assertEquals("10.61.7.3:3478", String.valueOf(relays.alternateFor(client(Transport.TCP, 3478))));
        down.add(THIRD);
        relays.refresh();
        assertEquals("10.61.7.2:5349", String.valueOf(relays.alternateFor(client(Transport.TLS, 443))));
    }

    @Test
    void alternateCertificateNameComesFromItsAnnouncement() {
        PortRange ports = new PortRange(24000, 29999);
        done(tables.announce(new AdvertisedRelayStatus(
                THIRD, "10.61.7.3", 3478, 5349, 0, true, ports, "turn3.example.com", "", 5, "", "")));
        relays.refresh();
        TransportAddress third = Objects.requireNonNull(relays.alternateFor(client(Transport.TLS)));
        assertEquals("10.61.7.3:5349", String.valueOf(third));
        assertEquals("turn3.example.com", relays.nameAt(third));
        down.add(THIRD);
        relays.refresh();
        TransportAddress second = Objects.requireNonNull(relays.alternateFor(client(Transport.TLS)));
        assertNull(relays.nameAt(second), "the second relay announces no name");
    }

    @Test
    void anAlternateForAFullRelayIsNotNearlyFullItself() {
        announce(SECOND, true, 90);
        announce(THIRD, true, 89);
        relays.refresh();
        assertEquals("10.61.7.3:3478", String.valueOf(relays.withRoomFor(client(Transport.UDP))));
        announce(THIRD, true, 99);
        relays.refresh();
        assertNull(relays.withRoomFor(client(Transport.UDP)));
        assertEquals("10.61.7.2:3478", String.valueOf(relays.alternateFor(client(Transport.UDP))));
    }

    @Test
    void relayedPortsComeFromEachAnnouncement() {
        done(tables.announce(new AdvertisedRelayStatus(
                THIRD, "10.61.7.3", 3478, 5349, 0, true, new PortRange(40000, 40999), "", "", 5, "", "")));
        relays.refresh();
        assertEquals(
                Set.of(
                        new RelayAddressAndPortRange(ip("10.61.7.2"), 24000, 29999),
                        new RelayAddressAndPortRange(ip("10.61.7.3"), 40000, 40999)),
                Set.copyOf(relays.relayedPorts()));
    }

    private static InetAddress ip(String text) {
        return Objects.requireNonNull(NetUtil.createInetAddressFromIpAddressString(text));
    }

    @Test
    void localChangeAppliesAtOnceAndIsAnnounced() {
        AtomicReference<AdvertisedRelayStatus> own =
                new AtomicReference<>(TestRelays.relay(SELF, "10.61.7.1", 3478, 5349, true, 0));
        relays.begin(own::get);
        assertEquals("10.61.7.1", hosts().get(0));
        own.set(TestRelays.relay(SELF, "10.61.7.1", 3478, 443, true, 0));
        assertEquals(443, relays.all().get(0).relay().tlsPort());
        assertEquals(5349, written().get(0).tlsPort());
        done(relays.changed());
        assertEquals(own.get(), written().get(0));
        own.set(null);
        assertEquals(2, relays.all().size());
        rows.refuse("no quorum");
        done(relays.changed());
        assertEquals(3, written().size());
        rows.refuse(null);
        done(relays.changed());
        assertEquals(2, written().size());
    }

    private List<AdvertisedRelayStatus> written() {
        return tables.relays();
    }

    @Test
    void loadIsTheHigherUtilization() {
        assertEquals(25, EmbeddedTurnRelay.load(25, 100, 0, 1000));
        assertEquals(100, EmbeddedTurnRelay.load(10, 100_000, 10, 10));
        assertEquals(0, EmbeddedTurnRelay.load(0, 0, 0, 0));
    }

    @Test
    void drainRedirectsClientsAndCompletesWhenEmpty() {
        SimTimers time = new SimTimers();
        AtomicInteger left = new AtomicInteger(2);
        AtomicInteger over = new AtomicInteger();
        RelayDrainer drain = new RelayDrainer(time, relays, over::incrementAndGet);
        assertFalse(drain.isDraining());
        drain.begin(left::get, Duration.ofMinutes(10));
        assertTrue(drain.isDraining());
        assertEquals(time.now().plus(Duration.ofMinutes(10)), drain.deadline());
        assertEquals("10.61.7.3:3478", String.valueOf(drain.alternateFor(client(Transport.UDP))));
        down.add(THIRD);
        relays.refresh();
        assertEquals("10.61.7.2:3478", String.valueOf(drain.alternateFor(client(Transport.UDP))));
        down.add(SECOND);
        relays.refresh();
        assertNull(drain.alternateFor(client(Transport.UDP)));
        left.set(1);
        time.advance(Duration.ofMinutes(5));
        assertEquals(0, over.get(), "one allocation remains");
        left.set(0);
        time.advance(Duration.ofSeconds(1));
        assertEquals(1, over.get());
        time.advance(Duration.ofMinutes(10));
        assertEquals(1, over.get(), "the drain completes only once");
    }

    @Test
    void drainCompletesAtItsDeadline() {
        SimTimers time = new SimTimers();
        AtomicInteger over = new AtomicInteger();
        RelayDrainer drain = new RelayDrainer(time, relays, over::incrementAndGet);
        drain.begin(() -> 7, Duration.ofSeconds(60));
        time.advance(Duration.ofSeconds(59));
        assertEquals(0, over.get());
        time.advance(Duration.ofSeconds(2));
        assertEquals(1, over.get());
    }

    @Test
    void cancelledDrainNeverCompletes() {
        SimTimers time = new SimTimers();
        AtomicInteger over = new AtomicInteger();
        RelayDrainer drain = new RelayDrainer(time, relays, over::incrementAndGet);
        drain.begin(() -> 7, Duration.ofSeconds(60));
        drain.end();
        assertFalse(drain.isDraining());
        assertNull(drain.deadline());
        time.advance(Duration.ofMinutes(2));
        assertEquals(0, over.get());
    }

    @Test
    void retiringAKeyNotifiesClientsAndNewCredentialsUseTheNewestKey() {
        assertNull(relays.login("alice@example.com"));
        done(tables.ensureKey(Instant.EPOCH));
        done(tables.rotate(null, Instant.EPOCH));
        relays.refresh();
        assertEquals(List.of(), notifications);
        done(tables.retire(1, Instant.EPOCH));
        relays.refresh();
        assertEquals(List.of("changed"), notifications);
        var login = relays.login("alice@example.com");
        assertNotNull(login);
        assertEquals("43200:alice@example.com", login.username());
    }

    @Test
    void lostNodeAndDrainingRelayAreWithdrawnPromptly() {
        SimTimers time = new SimTimers();
        ClusterRelayRegistry looking =
                new ClusterRelayRegistry(new ThreeNodeCluster(), tables, time, new SimpleMeterRegistry());
        looking.begin(() -> null);
        assertEquals(Set.of("10.61.7.2", "10.61.7.3"), hosts(looking));
        down.add(SECOND);
        assertNotNull(witness);
        witness.nodeDown(SECOND, "second", 1, NodeDownReason.KILLED, Duration.ZERO);
        time.advance(Duration.ofMillis(150));
        assertEquals(Set.of("10.61.7.3"), hosts(looking));
        announce(THIRD, false, 5);
        time.advance(Duration.ofMillis(150));
        assertEquals(Set.of(), hosts(looking));
        looking.close();
    }

    /** A client that asks for a relay right after the first start also gets credentials. */
    @Test
    void aFirstNodeHasAKeyAtOnce() {
        SimTimers time = new SimTimers();
        serving = false;
        ClusterRelayRegistry first =
                new ClusterRelayRegistry(new ThreeNodeCluster(), tables, time, new SimpleMeterRegistry());
        first.begin(() -> TestRelays.relay(SELF, "10.61.7.1", 3478, 5349, true, 0));
        assertNull(first.login("alice@example.com"));
        serving = true;
        assertNotNull(servingListener);
        servingListener.accept(true);
        time.advance(Duration.ofMillis(500));
        assertEquals(3, written().size());
        assertNotNull(first.login("alice@example.com"));
        first.close();
    }

    private static Set<String> hosts(ClusterRelayRegistry relays) {
        return relays.services().stream().map(Service::host).collect(Collectors.toSet());
    }

    /** Timers whose clock never advances and whose tasks never run. */
    private static final class FrozenTimers implements Timers {
        @Override
        public long nanos() {
            return 0;
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return () -> {};
        }
    }

    private final class ThreeNodeCluster implements Cluster {
        @Override
        public ListenerRegistration observe(ClusterListener notifications) {
            witness = notifications;
            return () -> {};
        }

        @Override
        public NodeId self() {
            return SELF;
        }

        @Override
        public Tables tables() {
            return rows;
        }

        @Override
        public ClusterSessionDirectory directory() {
            throw new UnsupportedOperationException();
        }

        @Override
        public NodeBus bus() {
            throw new UnsupportedOperationException();
        }

        @Override
        public NodeRpc rpc() {
            throw new UnsupportedOperationException();
        }

        @Override
        public ClusterStatus status() {
            NodeAddress address = new NodeAddress("10.61.7.1", 5222);
            List<ClusterStatus.Peer> peers = List.of(SELF, SECOND, THIRD).stream()
                    .map(node -> TestStatus.peer(
                            node, node.value(), address, address, true, !down.contains(node), Duration.ZERO))
                    .toList();
            return TestStatus.of(SELF, true, NodeRole.FOLLOWER, 1, SECOND, null, null, 1, peers, null, null);
        }

        @Override
        public StateFingerprint fingerprint() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean serving() {
            return serving;
        }

        @Override
        public ListenerRegistration onServing(Consumer<Boolean> listener) {
            servingListener = listener;
            return () -> {};
        }
    }
}

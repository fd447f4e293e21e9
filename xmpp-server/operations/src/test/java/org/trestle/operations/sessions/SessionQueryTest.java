package org.trestle.operations.sessions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalNode;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.server.ConnectedPeerInfo;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Node "here" queries node "there". A third node, "local", does not respond, so its sessions come from the directory.
 */
final class SessionQueryTest {
    private static final NodeId HERE = new NodeId("00000000000000b1");
    private static final NodeId THERE = new NodeId("00000000000000b2");
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");

    private final LocalNode node = new LocalNode();
    private final ClusterWideSettingsStore settings = new ClusterWideSettingsStore(node.tables());
    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 16);
    private final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            node.tables(),
            derivation,
            InstantSource.system(),
            ServedDomains.ANY,
            new DeletedAccountTombstones(node.tables()));
    private final ReplicatedCallBridgeStore callBridges =
            new ReplicatedCallBridgeStore(node.tables(), new SecureRandom());
    private final UnresponsiveNodeSessionLister entries =
            new UnresponsiveNodeSessionLister(node.directory(), accounts, callBridges, settings);
    private final FakeNodeRpc there = new FakeNodeRpc(Map.of());

    private SessionQuery sessionQuery(NodeId self, NodeRpc rpc, LoginJournal journal, ConnectedPeerInfo... online) {
        return new SessionQuery(
                new ThreeNodeCluster(self, rpc), entries, () -> Stream.of(online), journal, Runnable::run);
    }

    private static LoginJournal journal(long now) {
        return new LoginJournal(Runnable::run, () -> now, UserEventListener.NONE);
    }

    private static ConnectedPeerInfo session(String jid) {
        return new ConnectedPeerInfo(jid, ConnectedPeerInfo.Role.SESSION, "192.0.2.7", true, NOON, null);
    }

    private static <T> T now(java.util.concurrent.CompletionStage<T> stage) {
        return java.util.Objects.requireNonNull(stage.toCompletableFuture().getNow(null));
    }

    private static List<String> shown(SessionPage results) {
        return results.found().stream()
                .map(person -> person.jid() + " " + person.node())
                .toList();
    }

    @Test
    void showsTheLastingBacklogOfASessionOnAnotherNode() {
        Backlog backlog = new Backlog(3, 70_000, Duration.ofSeconds(12));
        sessionQuery(
                THERE,
                there,
                journal(1),
                new ConnectedPeerInfo(
                        "bob@example.com/phone", ConnectedPeerInfo.Role.SESSION, "192.0.2.7", true, NOON, backlog));
        SessionQuery sessionQuery = sessionQuery(HERE, new FakeNodeRpc(Map.of(THERE, there)), journal(1));
        SessionPage page = now(sessionQuery.connected("bob", "", 1));
        assertEquals(backlog, page.found().get(0).lastingBacklog());
        assertEquals(
                "bob@example.com/phone  there  192.0.2.7  TLS  since " + NOON
                        + "  lasting backlog of 3 stanzas (69 KiB, up to 12 s old)\n",
                SessionListReport.SESSIONS.text(new SessionListReport.Sessions("bob", page)));
    }

    @Test
    void queriesAllNodesAndUsesDirectoryForUnresponsiveOne() throws Exception {
        settings.domain("example.com");
        accounts.add("carol@example.com", "secret", false).toCompletableFuture().get();
        callBridges.add("cb1").toCompletableFuture().get();
        node.directory().bind("carol@example.com", "desk", "s1", new byte[0]);
        node.directory().attach("cb1.example.com", "c1");
        sessionQuery(THERE, there, journal(1), session("bob@example.com/phone"));
        SessionQuery sessionQuery = sessionQuery(
                HERE, new FakeNodeRpc(Map.of(THERE, there)), journal(1), session("alice@example.com/Phone"));

        SessionPage all = now(sessionQuery.connected("", "", SessionQuery.MAX_RESULTS));
        assertEquals(
                List.of(
                        "alice@example.com/Phone here",
                        "bob@example.com/phone there",
                        "carol@example.com/desk local",
                        "cb1.example.com local"),
                shown(all));
        assertEquals(4, all.total());
        assertEquals(List.of("local"), all.unresponsive());
        assertEquals(
                new ConnectionInfo.Details("192.0.2.7", true, NOON, null),
                all.found().get(1).details());
        assertNull(all.found().get(2).details());
        assertEquals("active", all.found().get(3).role());

        assertEquals(
                List.of("alice@example.com/Phone here", "bob@example.com/phone there"),
                shown(now(sessionQuery.connected("PHONE", "", SessionQuery.MAX_RESULTS))));
        assertEquals(
                2,
                now(sessionQuery.connected("192.0.2", "", SessionQuery.MAX_RESULTS))
                        .total());
        assertEquals(
                List.of("bob@example.com/phone there"),
                shown(now(sessionQuery.connected("there", "", SessionQuery.MAX_RESULTS))));
        assertEquals(
                List.of("carol@example.com/desk local", "cb1.example.com local"),
                shown(now(sessionQuery.connected("local", "", SessionQuery.MAX_RESULTS))));
    }

    @Test
    void limitsResultsButNotTheTotal() {
        ConnectedPeerInfo[] crowd = IntStream.range(0, 3 * SessionQuery.MAX_RESULTS)
                .mapToObj(i -> session(String.format(java.util.Locale.ROOT, "u%05d@example.com/a", i)))
                .toArray(ConnectedPeerInfo[]::new);
        sessionQuery(THERE, there, journal(1), crowd);
        SessionQuery sessionQuery = sessionQuery(HERE, new FakeNodeRpc(Map.of(THERE, there)), journal(1), crowd);
        SessionPage all = now(sessionQuery.connected("", "", SessionQuery.MAX_RESULTS));
        assertEquals(6 * SessionQuery.MAX_RESULTS, all.total());
        assertEquals(SessionQuery.MAX_RESULTS, all.found().size());
        assertEquals("u00000@example.com/a", all.found().get(1).jid());
        assertEquals(
                "u00499@example.com/a",
                all.found().get(SessionQuery.MAX_RESULTS - 1).jid());
    }

    @Test
    void pagesCoverEveryConnectionOnce() {
        ConnectedPeerInfo bridge =
                new ConnectedPeerInfo("a.example.com", ConnectedPeerInfo.Role.ACTIVE, "192.0.2.8", true, NOON, null);
        sessionQuery(THERE, there, journal(1), session("d@example.com/a"), bridge, session("b@example.com/a"));
        SessionQuery query = sessionQuery(
                HERE, new FakeNodeRpc(Map.of(THERE, there)), journal(1), bridge, session("c@example.com/a"));
        List<String> expected = List.of(
                "b@example.com/a there",
                "c@example.com/a here",
                "d@example.com/a there",
                "a.example.com here",
                "a.example.com there");
        for (int limit = 1; limit <= 6; limit++) {
            assertEquals(expected, allPages(query, limit), "limit " + limit);
        }
    }

    private static List<String> allPages(SessionQuery query, int limit) {
        List<String> all = new ArrayList<>();
        for (String after = ""; after != null; ) {
            SessionPage page = now(query.connected("", after, limit));
            assertEquals(all.size(), page.offset());
            all.addAll(shown(page));
            after = page.next();
        }
        return all;
    }

    @Test
    void refusalsOfAllNodesAreListedNewestFirst() {
        java.net.InetSocketAddress peer = new java.net.InetSocketAddress("192.0.2.7", 4000);
        LoginJournal early = journal(1_000);
        LoginJournal late = journal(2_000);
        early.refused(peer, "alice@example.com", "wrong-password", "the password is wrong");
        late.refused(peer, null, "tls-failed", "TLS did not begin");
        sessionQuery(THERE, there, late);
        SessionQuery sessionQuery = sessionQuery(HERE, new FakeNodeRpc(Map.of(THERE, there)), early);
        ClusterQueryResult<RefusedLogins> refused = now(sessionQuery.refused());
        assertEquals(
                List.of("there tls-failed null", "here wrong-password \"alice@example.com\""),
                refused.found().stream()
                        .map(each -> each.node() + " " + each.line().cause().code() + " "
                                + each.line().username())
                        .toList());
        assertEquals(early.refusals().get(0), refused.found().get(1).line());
    }

    @Test
    void aRefusalIdentifiesComponents() {
        LoginJournal journal = journal(1_000);
        journal.ofComponents().refused(new java.net.InetSocketAddress("192.0.2.7", 4000), null, "tls-failed", "no TLS");
        List<String> row = RefusedLogins.row(journal.refusals().get(0));
        assertEquals(
                new LoginRefusalCause("tls-failed", true),
                RefusedLogins.of("new", row).line().cause());
    }

    @Test
    void rowsMayGainFieldsInLaterReleases() {
        byte[] grown = "[[\"a\",\"b\",{\"c\":1},\"new\"],[]]".getBytes(StandardCharsets.UTF_8);
        assertEquals(List.of(List.of("a", "b", "new"), List.of()), StringRowJsonCodec.decode(grown));
        assertThrows(
                UncheckedIOException.class, () -> StringRowJsonCodec.decode("[[\"a".getBytes(StandardCharsets.UTF_8)));
    }

    private record ThreeNodeCluster(NodeId self, NodeRpc rpc) implements Cluster {
        private static ClusterStatus.Peer peer(NodeId id, String name) {
            NodeAddress address = new NodeAddress("127.0.0.1", 5290);
            return TestStatus.peer(id, name, address, address, true, true, Duration.ZERO);
        }

        @Override
        public Tables tables() {
            throw new UnsupportedOperationException();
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
        public ClusterStatus status() {
            List<ClusterStatus.Peer> peers =
                    List.of(peer(HERE, "here"), peer(THERE, "there"), peer(LocalNode.SELF, "local"));
            return TestStatus.of(self, true, NodeRole.FOLLOWER, 1, self, null, null, 0, peers, null, null);
        }

        @Override
        public StateFingerprint fingerprint() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean serving() {
            return true;
        }

        @Override
        public ListenerRegistration onServing(Consumer<Boolean> listener) {
            return () -> {};
        }
    }
}

package org.trestle.feature.last;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.LastSeen;
import org.trestle.cluster.api.Change;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests last activity (XEP-0012) and entity time (XEP-0202). */
final class LastActivityTest {
    private static final String SERVER = TestCluster.DOMAIN;
    private static final String LAST = "<query xmlns='jabber:iq:last'/>";
    private static final String TABLE = "of-account.last-seen";

    private TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        for (String name : List.of("alice", "bob")) {
            cluster.node(0)
                    .accounts
                    .add(name + "@" + SERVER, "one", false)
                    .toCompletableFuture()
                    .get(90, TimeUnit.SECONDS);
        }
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static String seconds(IqRequester asks, String to) throws Exception {
        return Objects.requireNonNull(asks.get(to, LAST).attribute("seconds"));
    }

    @Test
    void theServerReportsItsUptime() throws Exception {
        cluster.timers.advance(Duration.ofSeconds(90));
        assertEquals("90", seconds(new IqRequester(cluster.node(1).client("alice", "a")), SERVER));
    }

    @Test
    void theServerReportsTheTime() throws Exception {
        cluster.timers.advance(Duration.ofSeconds(90).plusMillis(7));
        var time = new IqRequester(cluster.node(1).client("alice", "a")).get(SERVER, "<time xmlns='urn:xmpp:time'/>");
        assertEquals("+00:00", time.children().get(0).text());
        assertEquals("1970-01-01T00:01:30Z", time.children().get(1).text());
    }

    @Test
    void anOnlineAccountReportsZeroSeconds() throws Exception {
        assertEquals("0", seconds(new IqRequester(cluster.node(1).client("alice", "a")), "alice@" + SERVER));
    }

    @Test
    void nonSubscribersCannotEvenLearnWhichAccountsExist() throws Exception {
        IqRequester asks = new IqRequester(cluster.node(1).client("alice", "a"));
        asks.refused(Iq.Type.GET, "bob@" + SERVER, LAST, Condition.FORBIDDEN);
        asks.refused(Iq.Type.GET, "nobody@" + SERVER, LAST, Condition.FORBIDDEN);
    }

    @Test
    void aResourceIsNotQueriedByUnauthorizedUsers() throws Exception {
        Peer phone = cluster.node(1).client("alice", "phone");
        IqRequester unauthenticated = new IqRequester(cluster.node(0).client("bob", "b"));
        unauthenticated.refused(Iq.Type.GET, "alice@" + SERVER + "/phone", LAST, Condition.FORBIDDEN);
        unauthenticated.refused(Iq.Type.GET, "alice@" + SERVER + "/nothing", LAST, Condition.FORBIDDEN);
        phone.expectNothing();
        Peer desk = cluster.node(0).client("alice", "desk");
        desk.send(Iq.of(Iq.Type.GET, null, phone.jid, "1", Element.parse(LAST)));
        phone.expectIq(Iq.Type.GET, "1");
    }

    @Test
    void theLastLogoutIsWrittenOnceForManyAndKnownToEveryNode() throws Exception {
        cluster.node(0).client("bob", "first").breakConnection();
        Peer alice = cluster.node(0).client("alice", "a");
        Peer bob = cluster.node(0).client("bob", "b");
        bob.breakConnection();
        cluster.settle();
        assertEquals(
                List.of(), cluster.node(1).tables.rows(TABLE), "nothing is committed while the batch is collected");
        cluster.timers.advance(Duration.ofSeconds(5));
        assertEquals(2, cluster.node(1).tables.rows(TABLE).size(), "alice's login, bob's logout");
        long version = cluster.node(1).tables.rows(TABLE).get(0).version();
        assertEquals(version, cluster.node(1).tables.rows(TABLE).get(1).version(), "one command");
        alice.breakConnection();
        cluster.settle();
        cluster.timers.advance(Duration.ofSeconds(5));
        assertEquals(2, cluster.node(2).tables.rows(TABLE).size());
        long logout = next();
        assertNotEquals(version, logout);
        cluster.timers.advance(Duration.ofSeconds(5));
        assertEquals(logout, next(), "no further command without a login or logout");
    }

    /** Returns the log index of the latest write to the table. */
    private long next() {
        return cluster.node(0).tables.rows(TABLE).stream()
                .mapToLong(row -> row.version())
                .max()
                .orElseThrow();
    }

    @Test
    void aLogoutIsImmediatelyVisibleToSubscribersOnEveryNode() throws Exception {
        Peer alice = cluster.node(1).client("alice", "a");
        Peer bob = cluster.node(0).client("bob", "b").available(0);
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, Jid.of("bob@" + SERVER)));
        bob.expectPresence(Presence.Type.SUBSCRIBE, Jid.of("alice@" + SERVER));
        bob.send(Presence.of(Presence.Type.SUBSCRIBED, null, Jid.of("alice@" + SERVER)));
        bob.closeStream();
        cluster.settle();
        cluster.timers.advance(Duration.ofSeconds(2));
        assertEquals("2", seconds(new IqRequester(alice), "bob@" + SERVER));
        cluster.timers.advance(Duration.ofMinutes(10));
        // Use a new connection, because the first one has been idle long enough to be pinged.
        IqRequester later = new IqRequester(cluster.node(1).client("alice", "later"));
        assertEquals("602", seconds(later, "bob@" + SERVER), "the time is read from the table");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLogoutsOfALostNodeAreRecordedOnce(boolean leaderRunsXmpp) throws Exception {
        cluster.node(1).leads = leaderRunsXmpp;
        cluster.node(0).client("bob", "b");
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        cluster.settle();
        AtomicInteger writes = new AtomicInteger();
        cluster.node(2).tables.watch(TABLE, (before, after) -> writes.incrementAndGet());
        cluster.timers.advance(Duration.ofSeconds(15));
        assertEquals(1, cluster.node(2).tables.rows(TABLE).size());
        assertEquals(1, writes.get());
    }

    @ParameterizedTest
    @CsvSource({
        // The stored login and logout, and the expected logout, in seconds from a crash. The node starts at 3600.
        "-100, -500, 0",
        "5, -500, 5",
        "-100, 8, 8",
        "-100, 3601, 0",
        "3601, 3602, 3602"
    })
    void aSessionThatACrashInterruptedEndsAtTheCrash(long login, long logout, long expected) throws Exception {
        TestCluster.Node node = cluster.node(0);
        Instant crash = cluster.timers.now().minusSeconds(3600).truncatedTo(ChronoUnit.MILLIS);
        String bob = "bob@" + SERVER;
        Change.Builder change = Change.of();
        new LastSeen(crash.plusSeconds(login), crash.plusSeconds(logout)).write(change, bob);
        node.tables.commit(change.build());
        cluster.settle();
        InterruptedSessionRecorder recorder = new InterruptedSessionRecorder(
                node,
                node.accounts,
                () -> Set.of(bob, "deleted@" + SERVER),
                crash,
                cluster.timers,
                new SimpleMeterRegistry());
        try (recorder) {
            cluster.timers.advance(Duration.ofSeconds(15));
            cluster.settle();
        }
        assertEquals(crash.plusSeconds(expected), LastSeen.of(node.tables, bob).logout());
        assertEquals(1, node.tables.rows(TABLE).size());
    }

    @Test
    void nothingIsStoredForADeletedAccount() throws Exception {
        Peer bob = cluster.node(0).client("bob", "b");
        cluster.node(1).accounts.del("bob@" + SERVER).toCompletableFuture().get(90, TimeUnit.SECONDS);
        bob.ended();
        cluster.timers.advance(Duration.ofSeconds(10));
        assertEquals(List.of(), cluster.node(2).tables.rows(TABLE));
    }
}

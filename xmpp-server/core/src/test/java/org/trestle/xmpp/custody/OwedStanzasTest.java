package org.trestle.xmpp.custody;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.TestCluster.await;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.SmallMemoryCluster;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.route.bus.FrameType;

/** The stanzas that a resumption has counted while they wait for a bridge, after their session has ended. */
@Tag("slow")
@Tag("selection")
final class OwedStanzasTest extends SmallMemoryCluster {
    private static final String ALICE = "alice@" + TestCluster.DOMAIN;
    private static final Jid BRIDGE = Jid.of("cb1." + TestCluster.DOMAIN);

    /** What happens to the session, and when its login is revoked. */
    enum Course {
        REVOKED,
        ENDED_AND_REVOKED,
        LOST_AND_REVOKED,
        ENDED_REVOKED_AND_LOST,
        ENDED_LOST_AND_REVOKED
    }

    private Peer bridge;

    @BeforeEach
    void connect() throws Exception {
        await(cluster.node(0).accounts.add(ALICE, "a password that is good", false));
        bridge = cluster.node(2).component("cb1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyStayChargedToTheirAccount(boolean losesNode) throws Exception {
        bridge.breakConnection();
        owe("a", 40, "x".repeat(25_000)).closeStream();
        owe("b", 40, "x".repeat(25_000)).closeStream();
        if (losesNode) {
            loseFirstNode();
        }
        int holder = losesNode ? 1 : 0;

        account(holder, "alice")
                .chat(BRIDGE, "x".repeat(600_000))
                .expectError(Condition.RECIPIENT_UNAVAILABLE, BRIDGE.toString());
        account(holder, "bob").chat(BRIDGE, "x".repeat(600_000)).expectNothing();

        // Another node would charge the stanzas again while they pass, and Alice's share is nearly used up.
        Peer next = track(cluster.node(holder).component("cb1"));
        cluster.settle();
        assertEquals(81, next.drained());
    }

    @ParameterizedTest
    @EnumSource
    void aNewPasswordDiscardsThem(Course course) throws Exception {
        assertDiscarded(course, () -> await(cluster.node(2).accounts.passwd(ALICE, "another password that is good")));
    }

    @ParameterizedTest
    @EnumSource
    void theDeletionOfTheAccountDiscardsThem(Course course) throws Exception {
        assertDiscarded(course, () -> await(cluster.node(2).accounts.del(ALICE)));
    }

    @Test
    void aNodeThatRegainsItsQuorumStillDeliversThem() throws Exception {
        bridge.breakConnection();
        owe("a", 1, "owed").closeStream();
        cluster.node(0).serve(false);
        cluster.timers.advance(Duration.ofMillis(200));

        cluster.node(0).recover();

        Peer next = reconnectBridge();
        next.expectMessage("owed");
        assertNull(next.next());
    }

    @Test
    void theStandbyKeepsThemForAsLongAsTheyWait() throws Exception {
        bridge.blockWrites();
        owe("a", 1, "owed").closeStream();

        passSeconds(70);
        loseFirstNode();
        bridge.breakConnection();

        reconnectBridge().expectMessage("owed");
    }

    @Test
    void theStandbyDropsThemAfterTheirDeliveryEvenIfItMissesTheDeletion() throws Exception {
        bridge.breakConnection();
        owe("a", 1, "owed").closeStream();
        cluster.node(0).dropsFrames = FrameType::isReplication;

        reconnectBridge().expectMessage("owed");
        passSeconds(50);

        assertEquals(0, used(1, SessionBudgets.SESSION_REPLICAS));
    }

    private interface Revocation {
        void run() throws Exception;
    }

    private void assertDiscarded(Course course, Revocation revocation) throws Exception {
        bridge.breakConnection();
        Peer alice = owe("a", 1, "owed");
        if (course != Course.REVOKED && course != Course.LOST_AND_REVOKED) {
            alice.closeStream();
        }
        if (course == Course.LOST_AND_REVOKED || course == Course.ENDED_LOST_AND_REVOKED) {
            loseFirstNode();
        }
        revocation.run();
        if (course == Course.ENDED_REVOKED_AND_LOST) {
            loseFirstNode();
        }
        // A new login ends a session that still waits on its standby.
        track(cluster.node(2).client("alice", "a"));
        account(1, "bob").chat(BRIDGE, "valid");

        Peer next = reconnectBridge();

        next.expectMessage("valid");
        assertNull(next.next());
    }

    /** Sends messages from a new session on the first node, and resumes that session. */
    private Peer owe(String resource, int count, String body) throws Exception {
        Peer alice = cluster.node(0).client("alice", resource);
        String id = ReplicatedClusterFixture.enabled(alice);
        for (int i = 0; i < count; i++) {
            alice.chat(BRIDGE, body);
            cluster.settle();
        }
        return resume(alice, 0, id);
    }

    private Peer reconnectBridge() throws Exception {
        cluster.settle();
        Peer next = track(cluster.node(2).component("cb1"));
        cluster.settle();
        return next;
    }

    private void loseFirstNode() throws Exception {
        cluster.settle();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        cluster.settle();
    }

    private void passSeconds(int seconds) throws Exception {
        for (int passed = 0; passed < seconds; passed += 5) {
            cluster.timers.advance(Duration.ofSeconds(5));
            cluster.settle();
        }
    }
}

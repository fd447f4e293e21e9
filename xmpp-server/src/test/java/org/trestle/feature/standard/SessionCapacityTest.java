package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.feature.jitsi.Conference;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.ServiceAccountIpAddressStore;
import org.trestle.xmpp.policy.SessionCapacity;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.ResumeResult;

final class SessionCapacityTest {
    private static TestCluster cluster(int nodes, int sessions, int anonymousPerAddress, int claims) throws Exception {
        return new TestCluster(
                nodes, SessionLimits.DEFAULT.withCapacity(new SessionCapacity(sessions, anonymousPerAddress, claims)));
    }

    private static Peer peer(TestCluster cluster, String name) {
        return new Peer(cluster.loop(), BareJid.of(name, TestCluster.DOMAIN));
    }

    /** Binds sessions until one is refused with a retryable error, and returns how many were bound. */
    private static int bindUntilRefused(TestCluster cluster, boolean anonymous) throws Exception {
        for (int bound = 0; bound < 100; bound++) {
            BindResult result = peer(cluster, anonymous ? AnonymousUsernames.next() : "user" + bound)
                    .bind(cluster.node(0), null);
            if (result instanceof BindResult.Refused refused) {
                assertEquals(
                        StanzaError.Condition.RESOURCE_CONSTRAINT,
                        refused.error().condition());
                return bound;
            }
        }
        throw new AssertionError("no session was refused");
    }

    @Test
    void anonymousSessionsLeaveRoomForAccountsAndAccountsForResumptions() throws Exception {
        try (TestCluster cluster = cluster(2, 20, 100, 256).withReplication()) {
            Peer elsewhere = cluster.node(1).client("alice", "a");
            String id = elsewhere.enable(true, 0);

            assertEquals(14, bindUntilRefused(cluster, true));
            assertEquals(4, bindUntilRefused(cluster, false));
            assertEquals(2, cluster.node(0).counted(ResourceBudget.REFUSED_METER, ResourceBudget.TAG, "sessions"));
            assertInstanceOf(
                    ResumeResult.Resumed.class,
                    elsewhere.breakConnection().resume(cluster.node(0), peer(cluster, "alice"), id, 0));
        }
    }

    @Test
    void anAddressHasALimitedNumberOfAnonymousSessions() throws Exception {
        try (TestCluster cluster = cluster(1, 100, 3, 256)) {
            Peer first = cluster.node(0).client(AnonymousUsernames.next(), null);
            assertEquals(2, bindUntilRefused(cluster, true));
            assertInstanceOf(BindResult.Bound.class, peer(cluster, "alice").bind(cluster.node(0), null));

            first.closeStream();
            cluster.settle();
            assertEquals(1, bindUntilRefused(cluster, true));
        }
    }

    @Test
    void aResumptionOvertakesWaitingBindings() throws Exception {
        try (TestCluster cluster = cluster(2, 100, 100, 1).withReplication()) {
            TestCluster.Node node = cluster.node(0);
            Peer elsewhere = cluster.node(1).client("alice", "a");
            String id = elsewhere.enable(true, 0);
            elsewhere.breakConnection();
            cluster.settle();
            cluster.log().stall(node.id);
            CompletableFuture<BindResult> first = peer(cluster, "bob").login(node, null);
            CompletableFuture<BindResult> second = peer(cluster, "carol").login(node, null);
            cluster.settle();
            assertEquals(1, cluster.log().held(node.id), "one binding waits for the other");

            CompletableFuture<ResumeResult> resumed = elsewhere.resuming(node, peer(cluster, "alice"), id, 0);
            cluster.settle();
            assertEquals(2, cluster.log().held(node.id), "the resumption does not wait");

            cluster.log().release(node.id);
            assertInstanceOf(ResumeResult.Resumed.class, resumed.get(90, TimeUnit.SECONDS));
            assertInstanceOf(BindResult.Bound.class, first.get(90, TimeUnit.SECONDS));
            assertInstanceOf(BindResult.Bound.class, second.get(90, TimeUnit.SECONDS));
        }
    }

    @Test
    void everyNodeLearnsTheAddressOfTheFocus() throws Exception {
        try (Conference conference = new Conference(2);
                ServiceAccountIpAddressStore reserved = new ServiceAccountIpAddressStore(
                        conference.cluster.node(1).tables())) {
            assertTrue(reserved.test(InetAddress.getByName("127.0.0.1")));
            assertFalse(reserved.test(InetAddress.getByName("192.0.2.77")));
        }
    }
}

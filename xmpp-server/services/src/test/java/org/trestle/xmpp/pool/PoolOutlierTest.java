package org.trestle.xmpp.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.placement.PoolInstance;

/** An instance that fails its new calls has the fewest, and must not attract the others. */
@Tag("slow")
@Tag("selection")
final class PoolOutlierTest extends PoolFixture {
    private final Instance healthy;

    /** It has no call, so the load alone would give it the next one. */
    private final Instance broken;

    PoolOutlierTest() throws Exception {
        startPool("a");
        healthy = instances.get(0);
        Peer regular = user("regular");
        for (int i = 0; i < 5; i++) {
            join(regular, "running" + i);
        }
        broken = new Instance("b", 2);

        broken.refusal = Condition.SERVICE_UNAVAILABLE;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void threeFailuresSteerNewCallsAwayUntilTheSuspicionExpires(boolean isAnswered) throws Exception {
        broken.answers = isAnswered;
        beginCalls(5);
        assertEquals(3, broken.joins().size());
        assertTrue(isSuspected());

        broken.refusal = null;
        broken.answers = true;
        pass(60);
        assertFalse(isSuspected());
        join(user("late"), "late");
        assertEquals(broken, ownerOf("late"));
    }

    @Test
    void aSuspectedInstanceKeepsItsCallsAndIsUsedIfItIsTheLast() throws Exception {
        broken.refusal = null;
        join(user("ann"), "kept");
        broken.refusal = Condition.INTERNAL_SERVER_ERROR;
        beginCalls(3);
        assertTrue(isSuspected());
        Peer ben = user("ben");
        join(ben, "kept");
        join(ben, "kept");
        assertEquals(broken, ownerOf("kept"));

        drain(healthy);
        join(ben, "last");
        assertEquals(broken, ownerOf("last"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anImmediateRetryGoesElsewhere(boolean isJingle) throws Exception {
        Peer ann = user("ann");
        Stanza attempt = isJingle
                ? jingle(null, call("n"), "session-initiate")
                : Presence.of(Presence.Type.AVAILABLE, null, Jid.of(call("n") + "/ann"), JOIN);
        ann.send(attempt);
        cluster.settle();
        broken.work();
        assertTrue(ann.next().isError());

        ann.send(attempt);
        pass(3);
        assertFalse(ann.next().isError());
        assertEquals(healthy, ownerOf("n"));
    }

    @Test
    void aRetryGoesElsewhereAlthoughTheInstanceHasAnsweredAQuery() throws Exception {
        Peer ann = user("ann");
        join(ann, "n");
        assertTrue(ann.next().isError());
        Element query = Element.parse("<query xmlns='http://jabber.org/protocol/disco#info'/>");
        ann.send(Iq.of(Iq.Type.GET, null, call("n"), "info", query));
        pass(1);
        assertFalse(ann.next().isError());

        join(ann, "n");
        pass(2);

        assertEquals(healthy, ownerOf("n"));
        assertEquals(List.of("n/ann"), broken.joins());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theRetryOfAnIgnoredJoinGoesElsewhereUnlessAnotherUserWaits(boolean isAlone) throws Exception {
        broken.answers = false;
        Peer ann = user("ann");
        join(ann, "n");
        if (!isAlone) {
            join(user("ben"), "n");
        }
        pass(3);
        join(ann, "n");
        pass(2);
        assertEquals(isAlone, healthy.joins().contains("n/ann"));
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_AUTHORIZED", "FORBIDDEN", "ITEM_NOT_FOUND", "REGISTRATION_REQUIRED"})
    void anErrorThatBlamesTheCallerCausesNoSuspicion(Condition condition) throws Exception {
        broken.refusal = condition;
        beginCalls(4);
        assertEquals(4, broken.joins().size());
        assertFalse(isSuspected());
    }

    @Test
    void strangersCauseNoSuspicion() throws Exception {
        cluster.openToTemporaryUsers(TestCluster.DOMAIN);
        for (int i = 0; i < 4; i++) {
            join(user(AnonymousUsernames.next()), "n" + i);
        }
        assertEquals(4, broken.joins().size());
        assertFalse(isSuspected());
    }

    @Test
    void guestsCauseNoSuspicion() throws Exception {
        cluster.openToTemporaryUsers(TestCluster.DOMAIN);
        for (int i = 0; i < 4; i++) {
            TestCluster.await(cluster.node(0)
                    .accounts
                    .addGuest(
                            "guest" + i + "@" + TestCluster.DOMAIN,
                            "password",
                            Instant.now().plus(Duration.ofDays(1))));
            join(user("guest" + i), "n" + i);
        }
        assertEquals(4, broken.joins().size());
        assertFalse(isSuspected());
    }

    @Test
    void theRetryOfAStrangerLeavesAnUnprotectedAddressThatHasBeenServed() throws Exception {
        cluster.openToTemporaryUsers(TestCluster.DOMAIN);
        Peer stranger = user(AnonymousUsernames.next());
        broken.refusal = null;
        join(stranger, "n");
        leave(stranger, "n");
        broken.refusal = Condition.SERVICE_UNAVAILABLE;
        join(stranger, "n");
        assertEquals(broken, ownerOf("n"));
        join(stranger, "n");
        assertEquals(healthy, ownerOf("n"));
    }

    @Test
    void oneAccountSteersOnlyItsOwnCalls() throws Exception {
        Peer ann = user("ann");
        drain(healthy);
        for (int i = 0; i < 4; i++) {
            join(ann, "n" + i);
        }
        TestCluster.await(pools.drains().set("cb1", "a", BridgeDrains.Drain.NONE));
        pass(4);
        assertFalse(isSuspected());
        join(ann, "next");
        join(user("ben"), "other");
        assertEquals(List.of(healthy, broken), List.of(ownerOf("next"), ownerOf("other")));
    }

    @Test
    void aFailureOfAllInstancesSinglesNoneOut() throws Exception {
        healthy.refusal = broken.refusal;
        beginCalls(4);
        assertFalse(isSuspected());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFailedAdmissionCountsOnlyIfAnotherInstanceGrantsIt(boolean hasPasscode) throws Exception {
        CompletableFuture<Iq> answer = admit("1", hasPasscode ? "2468" : "wrong");
        pass(2);
        assertNotEquals(hasPasscode, answer.getNow(null).isError());
        assertEquals(hasPasscode, isSuspected());
    }

    /** The instance answers through another node, where one commit records both the confirmation and the departure. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJoinWhoseUserHasLeftAtOnceCountsAsAnswered(boolean isConfirmed) throws Exception {
        instances.remove(broken);
        Peer receiving = broken.peer.connector.connection(cluster.loop(), Jid.of(BRIDGE));
        receiving.attach(cluster.node(0), SECRET);
        cluster.settle();
        Peer ann = user("ann");
        join(ann, "n");
        Stanza join = receiving.expect();
        Element self = Element.parse("<x xmlns='http://jabber.org/protocol/muc#user'><status code='110'/></x>");

        cluster.log().stall(cluster.node(2).id);
        for (Presence.Type type :
                List.of(Presence.Type.UNAVAILABLE, Presence.Type.AVAILABLE, Presence.Type.UNAVAILABLE)) {
            if (isConfirmed || type == Presence.Type.UNAVAILABLE) {
                broken.peer.send(Presence.of(type, join.to(), ann.jid, self));
            }
        }
        cluster.settle();
        cluster.log().release(cluster.node(2).id);
        pass(4);

        assertNotEquals(
                isConfirmed,
                pools.health().hasFailed(pools.instances(BRIDGE).get(1).session(), ann.jid));
    }

    private void beginCalls(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            join(user("caller" + i), "new" + i);
            pass(3);
        }
    }

    private boolean isSuspected() {
        List<PoolInstance> pool = pools.instances(BRIDGE);
        return pools.health().isSuspected(pool.get(1).session(), pool);
    }
}

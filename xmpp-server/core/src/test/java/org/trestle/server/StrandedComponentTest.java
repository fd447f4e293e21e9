package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.component.UnmovedComponent;
import org.trestle.xmpp.component.UnmovedComponent.State;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

/** A drain meets a bridge that ignores redirects, and retries the one address that it knows. */
@Tag("slow")
@Tag("selection")
final class StrandedComponentTest extends StreamDrainerFixture {
    private static final String DOMAIN = "cb1.trestle.test";
    private static final Jid OCCUPANT = Jid.of("call@" + DOMAIN + "/alice");

    private static final class Targets implements RedirectTargets {
        volatile boolean isForced;
        volatile boolean isFloating;
        volatile List<String> hosts = List.of("node2:5223");
        volatile Set<InetSocketAddress> released = Set.of();

        @Override
        public boolean hasNodes() {
            return true;
        }

        @Override
        public List<String> forClient(ConnectionPeer client) {
            return hosts;
        }

        @Override
        public List<String> forComponent(ConnectionPeer component, boolean verifiesHost) {
            return hosts;
        }

        @Override
        public boolean isForced() {
            return isForced;
        }

        @Override
        public boolean usesFloatingAddress(ConnectionPeer peer) {
            return isFloating;
        }

        @Override
        public void releaseAddresses(Set<InetSocketAddress> endpoints) {
            released = endpoints;
        }
    }

    private final Targets targets = new Targets();
    private Peer alice;
    private Peer bridge;

    private void beginCall() throws Exception {
        pass(Duration.ofSeconds(1));
        bridge = leaving.component("cb1");
        alice = cluster.node(2).client("alice", "a");
        alice.send(Presence.of(Presence.Type.AVAILABLE, alice.jid, OCCUPANT));
        bridge.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        bridge.send(Presence.of(Presence.Type.AVAILABLE, OCCUPANT, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, OCCUPANT);
        cluster.settle();
    }

    private void drainFor(int seconds) throws Exception {
        leaving.drain(targets);
        cluster.settle();
        pass(Duration.ofSeconds(seconds));
    }

    private void takeBack() throws Exception {
        beginCall();
        drainFor(6);
        assertRedirected(bridge);
        assertFalse(isPortOpen());
        pass(Duration.ofSeconds(2));
        assertTrue(isPortOpen());
        bridge = leaving.component("cb1");
        pass(Duration.ofSeconds(3));
    }

    private boolean isPortOpen() {
        return leaving.core.drainer().acceptsComponents();
    }

    private List<UnmovedComponent> unmoved() {
        return leaving.core.remaining().unmoved();
    }

    @Test
    void theNodeTakesTheBridgeBackAndSaysSo() throws Exception {
        takeBack();
        pass(Duration.ofSeconds(20));

        assertEquals(List.of(new UnmovedComponent(DOMAIN, State.STAYING, 0, 1)), unmoved());
        assertTrue(leaving.core.remaining().onlyStayingComponents());
        assertFalse(isPortOpen() || leaving.core.drainer().isStaying());
        alice.chat(OCCUPANT, "still there");
        bridge.expectMessage("still there");
        alice.expectNothing();
    }

    @Test
    void aForcedDrainCutsItOffAndReportsItsEndedCalls() throws Exception {
        TestCluster.await(leaving.callBridges.setGracePeriod("cb1", Duration.ofSeconds(15)));
        takeBack();
        targets.isForced = true;
        pass(Duration.ofSeconds(9));
        assertRedirected(bridge);
        assertFalse(isPortOpen());
        assertTrue(leaving.core.remaining().isHandingOver());

        pass(Duration.ofSeconds(15));
        assertEquals(List.of(new UnmovedComponent(DOMAIN, State.CALLS_ENDED, 1, 0)), unmoved());
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @Test
    void theNodeDoesNotLookEmptyWhileTheDrainMakesNoStep() throws Exception {
        beginCall();
        drainFor(6);
        leaving.serve(false);
        pass(Duration.ofSeconds(5));
        assertEquals(DOMAIN, leaving.core.remaining().moving());
    }

    @Test
    void aStopResetsItsQuietConnection() throws Exception {
        takeBack();
        var stopped = leaving.internals().transferForShutdown().toCompletableFuture();
        cluster.settle();
        pass(Duration.ofSeconds(2));
        assertTrue(stopped.isDone());
        assertNull(bridge.ended());
        alice.expectNothing();
    }

    @Test
    void theOpenPortIsNotForBridgesThatHaveAnotherNode() throws Exception {
        leaving.component("cb1");
        Peer other = cluster.node(1).component("cb2");
        drainFor(11);
        assertTrue(isPortOpen());
        assertEquals(List.of(new UnmovedComponent(DOMAIN, State.ABSENT, 0, 0)), unmoved());
        assertFalse(leaving.core.remaining().isHandingOver(), "a bridge without calls does not delay the drain");
        assertInstanceOf(
                ComponentHandshakeResult.Refused.class,
                new Peer(cluster.loop(), other.jid).handshake(leaving, "secret-of-cb2"));

        cluster.node(1).component("cb1");
        pass(Duration.ofSeconds(1));
        assertFalse(isPortOpen());
        assertEquals(DrainProgress.NOTHING, leaving.core.remaining());
    }

    @Test
    void aFloatingAddressIsReleasedAfterItsClientsAndAllItsBridges() throws Exception {
        targets.isFloating = true;
        beginCall();
        Peer second = leaving.component("cb2");
        Peer bob = leaving.client("bob", "desk");
        bob.enable(false, 0);
        alice.chat(bob.jid, "one");
        bob.expectMessage("one");
        drainFor(3);
        assertFalse(bob.isEnded() || bridge.isEnded() || second.isEnded());
        assertEquals(Set.of(), targets.released);

        bob.acknowledge(1);
        for (int step = 0; step < 10; step++) {
            if (!second.isEnded()) {
                second.space();
            }
            pass(STEP);
        }
        assertNull(bridge.ended(), "the quiet connection is reset");
        assertRedirected(second);
        assertEquals(1, targets.released.size());

        cluster.node(1).component("cb1");
        cluster.node(1).component("cb2");
        pass(Duration.ofSeconds(1));
        assertEquals(Set.of(), targets.released);
        alice.expectNothing();
    }

    @Test
    void aBridgeWithoutATargetIsNotToldOfAShutdown() throws Exception {
        targets.hosts = List.of();
        beginCall();
        drainFor(1);
        assertEquals(Condition.CONNECTION_TIMEOUT, bridge.ended().condition());
    }
}

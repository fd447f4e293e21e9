package org.trestle.net.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.net.peer.ConnectionPeer;

final class ConcurrentHandshakeLimiterTest {
    private static final int FOCUS = 250;

    private final EmbeddedChannel clock = new EmbeddedChannel();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private long now;

    private ConcurrentHandshakeLimiter gate(int slots, int perTurn, int queued, int pending) {
        clock.freezeTime();
        return new ConcurrentHandshakeLimiter(
                new HandshakeLimits(slots, perTurn, queued, pending),
                address -> address.equals(peer(FOCUS).client().getAddress()),
                () -> now,
                registry);
    }

    private static ConnectionPeer peer(int host) {
        return ConnectionPeer.direct(new InetSocketAddress("192.0.2." + host, 1));
    }

    private LoginHandshakePermit begin(ConcurrentHandshakeLimiter gate, int host) {
        return gate.begin(peer(host), clock.eventLoop(), false);
    }

    private void advance(Duration time) {
        now += time.toNanos();
        clock.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
        clock.runPendingTasks();
        clock.runPendingTasks();
    }

    private static String state(LoginHandshakePermit handshake) {
        return !handshake.admitted().isDone() ? "queued" : handshake.admitted().join() ? "admitted" : "refused";
    }

    private double refusals(String budget) {
        return registry.get(ResourceBudget.REFUSED_METER)
                .tag(ResourceBudget.TAG, budget)
                .counter()
                .count();
    }

    /** Completes logins until one has to wait, and returns their number, which is at most 100. */
    private int completeLogins(ConcurrentHandshakeLimiter gate) {
        for (int completed = 0; completed < 100; completed++) {
            LoginHandshakePermit login = begin(gate, 1);
            if (!state(login).equals("admitted")) {
                login.finish();
                return completed;
            }
            login.succeed();
            advance(Duration.ZERO);
        }
        return 100;
    }

    @Test
    void aStartedNodeTakesOnClientsGraduallyWhileOtherNodesCanServeThem() {
        ConcurrentHandshakeLimiter gate = gate(4, 1, 2, 100);
        AtomicBoolean othersCanServe = new AtomicBoolean(true);
        gate.startSlowly(othersCanServe::get);
        assertEquals(16, completeLogins(gate));
        advance(SlowStart.DOUBLING_INTERVAL.multipliedBy(2));
        assertEquals(48, completeLogins(gate));

        othersCanServe.set(false);
        assertEquals(100, completeLogins(gate));
        othersCanServe.set(true);
        assertEquals(0, completeLogins(gate));

        advance(SlowStart.DURATION);
        gate.startSlowly(othersCanServe::get);
        assertEquals(100, completeLogins(gate));
    }

    @Test
    void theExcessQueuesAndThenIsRefused() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 2, 100);
        List<LoginHandshakePermit> all = List.of(begin(gate, 1), begin(gate, 2), begin(gate, 3), begin(gate, 4));
        assertEquals(
                List.of("admitted", "queued", "queued", "refused"),
                all.stream().map(ConcurrentHandshakeLimiterTest::state).toList());
        assertTrue(gate.refuses(peer(5), false));
        assertEquals(2, refusals("handshakes"));

        all.get(1).finish(); // This client has left the queue.
        all.get(0).finish();
        advance(Duration.ZERO);
        assertEquals("admitted", state(all.get(2)));
        assertFalse(gate.refuses(peer(5), false));
        begin(gate, 6);
        assertFalse(gate.refuses(peer(5), false));
        assertTrue(gate.refuses(peer(5), false, 1), "an accepted connection will take the last place");
    }

    @Test
    void onlyAFewHandshakesStartPerLoopIteration() {
        ConcurrentHandshakeLimiter gate = gate(100, 2, 10, 100);
        begin(gate, 1);
        begin(gate, 2);
        LoginHandshakePermit third = begin(gate, 3);
        assertEquals("queued", state(third));
        advance(Duration.ZERO);
        assertEquals("admitted", state(third));
    }

    @Test
    void aSlowPeerLosesItsSlot() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 2, 100);
        begin(gate, 1);
        LoginHandshakePermit next = begin(gate, 2);
        advance(HandshakeSlotTimeout.MIN.dividedBy(2));
        assertEquals("queued", state(next));
        advance(HandshakeSlotTimeout.MIN);
        assertEquals("admitted", state(next));
    }

    @Test
    void slotsLastLongerOnlyWhileEveryLoginIsSlow() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 2, 100);
        LoginHandshakePermit slow = begin(gate, 1);
        advance(Duration.ofSeconds(1));
        slow.succeed();
        LoginHandshakePermit second = begin(gate, 2);
        LoginHandshakePermit fast = begin(gate, 3);
        advance(HandshakeSlotTimeout.MIN.multipliedBy(2));
        assertEquals("queued", state(fast));

        second.finish();
        advance(Duration.ZERO);
        fast.succeed();
        begin(gate, 4);
        LoginHandshakePermit last = begin(gate, 5);
        advance(HandshakeSlotTimeout.MIN.multipliedBy(2));
        assertEquals("admitted", state(last));
    }

    @Test
    void aSlotDoesNotExpireWhileTheNodeWorksAndTheWaitIsBounded() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 2, 100);
        CompletableFuture<Void> commit = new CompletableFuture<>();
        begin(gate, 1).awaits(commit);
        LoginHandshakePermit early = begin(gate, 2);
        advance(HandshakeLimits.MAX_WAIT.dividedBy(2));
        LoginHandshakePermit late = begin(gate, 3);
        advance(HandshakeLimits.MAX_WAIT.dividedBy(2));
        assertEquals("refused", state(early));
        assertEquals("queued", state(late));

        commit.complete(null);
        advance(Duration.ZERO);
        assertEquals("admitted", state(late));
    }

    @Test
    void oneAddressCannotFillTheQueue() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 20, 100);
        for (int i = 0; i < 100; i++) {
            begin(gate, 1);
        }
        assertTrue(gate.refuses(peer(1), false));
        assertEquals("queued", state(begin(gate, 2)));
    }

    @Test
    void reservedAndReturningAddressesPassAFullQueue() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 4, 100);
        LoginHandshakePermit running = begin(gate, 1);
        List<LoginHandshakePermit> fresh = List.of(begin(gate, 2), begin(gate, 3), begin(gate, 4), begin(gate, 5));
        gate.expectReturn(peer(100).client());
        LoginHandshakePermit returning = begin(gate, 100);
        LoginHandshakePermit focus = begin(gate, FOCUS);
        assertEquals("refused", state(begin(gate, 6)));

        running.finish();
        advance(Duration.ZERO);
        returning.admitted().thenRun(returning::finish);
        advance(Duration.ZERO);
        assertEquals("admitted", state(returning));
        assertEquals("admitted", state(focus));
        assertEquals("queued", state(fresh.get(0)));
    }

    @Test
    void newLoginsDoNotStarve() {
        ConcurrentHandshakeLimiter gate = gate(1, 10, 20, 100);
        LoginHandshakePermit running = begin(gate, FOCUS);
        LoginHandshakePermit fresh = begin(gate, 1);
        for (int i = 0; i < 6 && state(fresh).equals("queued"); i++) {
            LoginHandshakePermit next = begin(gate, FOCUS);
            running.finish();
            advance(Duration.ZERO);
            running = next;
        }
        assertEquals("admitted", state(fresh));
    }

    @Test
    void aHandshakeInProgressIsDisplacedOnlyAfterItHasStalled() {
        PendingConnections.Listener port = gate(1, 1, 1, 100).pending().listener(2);
        List<String> closed = new ArrayList<>();
        port.add("a", false, false, () -> closed.add("first")).progress();
        assertNotNull(port.add("a", false, false, () -> closed.add("idle")));
        port.add("a", false, false, () -> closed.add("third")).progress();
        assertEquals(List.of("idle"), closed);
        assertNull(port.add("a", false, false, () -> {}), "both connections are making progress");

        advance(PendingConnections.GRACE);
        assertNotNull(port.add("a", false, false, () -> {}));
        assertEquals(List.of("idle", "first"), closed);
    }

    @Test
    void allPortsShareTheLimitOnConnectionsWithoutASession() {
        PendingConnections pending = gate(1, 1, 1, 2).pending();
        PendingConnections.Listener one = pending.listener(10);
        PendingConnections.Listener other = pending.listener(10);
        List<String> closed = new ArrayList<>();
        one.add("a", false, false, () -> closed.add("unbound")).authenticated();
        PendingConnections.Connection second = other.add("b", false, false, () -> closed.add("second"));
        second.progress();
        assertNull(other.add("c", false, false, () -> {}));
        assertEquals(1, refusals("pending-connections"));

        other.add("focus", false, true, () -> closed.add("focus")).progress();
        assertEquals(List.of("unbound"), closed);
        second.remove();
        assertNotNull(one.add("c", false, false, () -> {}));
        assertEquals(List.of("unbound"), closed);
    }

    @Test
    void connectionsWithoutASessionBorrowTheUnusedCapacityForSessions() {
        PendingConnections pending = gate(1, 1, 1, 1).pending();
        PendingConnections.Listener port = pending.listener(10);
        pending.borrow(() -> 1);
        port.add("a", false, false, () -> {}).progress();
        port.add("b", false, false, () -> {}).progress();
        assertNull(port.add("c", false, false, () -> {}));
    }

    @Test
    void oneAddressGetsAQuarterOfTheLimitOfTheNode() {
        PendingConnections.Listener port = gate(1, 1, 1, 800).pending().listener(1000);
        for (int connection = 0; connection < 200; connection++) {
            port.add("office", false, false, () -> {}).progress();
        }
        assertNull(port.add("office", false, false, () -> {}));
        assertNotNull(port.add("other", false, false, () -> {}));
    }
}

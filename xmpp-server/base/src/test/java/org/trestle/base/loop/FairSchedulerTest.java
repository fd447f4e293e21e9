package org.trestle.base.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;

/** Runs the scheduler on a simulated loop, whose clock advances only with the work of its connections. */
final class FairSchedulerTest {
    private static final long SLICE = FairScheduler.SLICE.toNanos();
    private static final long REQUEST = SLICE / 5;

    private long now;
    private final Loop loop = new Loop();

    private final class Loop implements FairScheduler.Host {
        final FairScheduler scheduler = new FairScheduler(this, () -> now);
        final Queue<Runnable> tasks = new ArrayDeque<>();
        final List<Runnable> afterPoll = new ArrayList<>();

        @Override
        public FairScheduler scheduler() {
            return scheduler;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void executeAfterPoll(Runnable task) {
            afterPoll.add(task);
        }

        /** Runs one round with these reads, and returns its duration. */
        long round(Runnable reads) {
            long start = now;
            scheduler.beginRound();
            reads.run();
            tasks.addAll(afterPoll);
            afterPoll.clear();
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
            return now - start;
        }

        void rounds(int count) {
            for (int i = 0; i < count; i++) {
                round(() -> {});
            }
        }
    }

    /** A connection that handles its requests as long as it may. */
    private final class Connection {
        final WorkShare share;
        long requests;
        long usedNanos;
        long flushNanos;

        Connection(Principal principal, long requests) {
            this.share = new WorkShare(() -> loop, () -> principal);
            this.requests = requests;
        }

        Connection start() {
            share.run(this::work);
            return this;
        }

        private void work() {
            do {
                requests--;
                use(REQUEST);
            } while (requests > 0 && share.mayWork());
            loop.execute(() -> use(flushNanos));
            if (requests > 0) {
                share.awaitTurn(this::work);
            }
        }

        private void use(long nanos) {
            now += nanos;
            usedNanos += nanos;
        }
    }

    private static Principal network(int number) {
        return Principal.unauthenticated("network" + number);
    }

    private Connection greedy(Principal principal) {
        return new Connection(principal, Long.MAX_VALUE).start();
    }

    private List<Connection> greedy(int connections, int networks) {
        return IntStream.range(0, connections)
                .mapToObj(i -> greedy(network(i % networks)))
                .toList();
    }

    private static double used(List<Connection> connections) {
        return (double) connections.stream().mapToLong(each -> each.usedNanos).sum();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 40, 1000})
    void aRoundStaysShortHoweverManyConnectionsAndNetworksAreGreedy(int networks) {
        long first = loop.round(() -> greedy(1000, networks));
        assertTrue(first <= 2 * PayerQueue.FREE_IDENTITY_SLICES * SLICE, first + " ns");
        for (int i = 0; i < 100; i++) {
            assertEquals(SLICE, loop.round(() -> {}));
        }
    }

    @Test
    void lightPeersOfEveryPriorityWorkAtOnceDuringAFlood() {
        greedy(400, 40);
        greedy(Principal.account("mallory"));
        loop.rounds(8000);
        for (Principal light : List.of(network(99), Principal.account("alice"), Principal.component("calls"))) {
            loop.round(() -> assertEquals(0, new Connection(light, 2).start().requests));
        }
        loop.round(() -> assertEquals(2, new Connection(network(0), 2).start().requests));
    }

    @Test
    void aLoginOfSeveralSlicesGoesAheadOfAllHeavyNetworks() {
        greedy(40, 40);
        loop.rounds(8000);
        Connection login = new Connection(network(99), 8 * SLICE / REQUEST);
        loop.round(login::start);
        loop.rounds(8);
        assertEquals(0, login.requests);
    }

    @Test
    void moreConnectionsGainANetworkNothing() {
        List<Connection> many = greedy(100, 1);
        Connection one = greedy(network(1));
        loop.rounds(2000);
        assertEquals(1, used(many) / one.usedNanos, 0.05);
        assertTrue(many.stream().allMatch(each -> each.usedNanos > 0));
    }

    @Test
    void aTurnPaysForTheTasksThatItQueues() {
        Connection amplifying = greedy(network(0));
        amplifying.flushNanos = 9 * SLICE;
        Connection plain = greedy(network(1));
        loop.rounds(2000);
        assertEquals(1, (double) amplifying.usedNanos / plain.usedNanos, 0.05);
    }

    @Test
    void higherPrioritiesGetMoreTimeAndNoneStarves() {
        List<Connection> unauthenticated = greedy(40, 40);
        Connection anonymous = greedy(Principal.anonymous("a", "network0"));
        Connection account = greedy(Principal.account("alice"));
        Connection bridge = greedy(Principal.component("calls"));
        loop.rounds(4000);
        assertEquals(2, anonymous.usedNanos / used(unauthenticated), 0.1);
        assertEquals(4, account.usedNanos / used(unauthenticated), 0.2);
        assertEquals(8, bridge.usedNanos / used(unauthenticated), 0.4);
    }

    @Test
    void anOfficeBehindOneAddressGetsAllOfAnIdleLoop() {
        List<Connection> office = IntStream.range(0, 250)
                .mapToObj(i -> new Connection(network(0), 50).start())
                .toList();
        // A loop that has nothing to run after its poll would sleep.
        while (!loop.afterPoll.isEmpty()) {
            assertTrue(loop.round(() -> {}) > 0);
        }
        assertTrue(office.stream().allMatch(each -> each.requests == 0 && !each.share.isWaiting()));
        assertEquals(250 * 50 * REQUEST, now);
    }

    @Test
    void turnsGetAThirdOfALoopThatOtherWorkSaturates() {
        Connection waiting = greedy(network(0));
        for (int i = 0; i < 100; i++) {
            loop.round(() -> now += 20 * SLICE);
        }
        assertEquals(1 / 3.0, (double) waiting.usedNanos / now, 0.01);
    }

    @Test
    void aStreamOfNewNetworksDoesNotStarveAHeavyOne() {
        Connection heavy = greedy(network(0));
        greedy(network(1));
        loop.rounds(500);
        long before = heavy.usedNanos;
        for (int i = 2; i < 1000; i++) {
            Principal fresh = network(i);
            loop.round(() -> new WorkShare(() -> loop, () -> fresh).awaitTurn(() -> now += SLICE));
        }
        assertTrue(heavy.usedNanos > before + 5 * SLICE);
    }

    @Test
    void aPauseOfTheProcessCostsItsVictimLittle() {
        greedy(2, 2);
        Connection victim = new Connection(network(9), 1);
        loop.round(() -> victim.share.charge(() -> now += 10_000 * SLICE));
        loop.round(victim::start);
        loop.rounds(100);
        assertEquals(0, victim.requests);
    }

    @Test
    void theTableIsBoundedAndADroppedPayerKeepsItsTurn() {
        Connection waiting = new Connection(network(0), 100).start();
        String key = network(0).payers().get(0);
        PayerQueue.Payer payer = loop.scheduler.payer(Priority.UNAUTHENTICATED, key);
        assertSame(payer, loop.scheduler.payer(Priority.UNAUTHENTICATED, key));
        for (int i = 0; i < PayerQueue.MAX_PAYERS; i++) {
            loop.scheduler.payer(Priority.UNAUTHENTICATED, "other" + i);
        }
        assertNotSame(payer, loop.scheduler.payer(Priority.UNAUTHENTICATED, key));
        loop.rounds(20);
        assertEquals(0, waiting.requests);
    }

    @Test
    void waitingWorkFollowsItsConnectionToAnotherLoop() {
        Loop other = new Loop();
        AtomicReference<Executor> current = new AtomicReference<>(loop);
        WorkShare share = new WorkShare(current::get, () -> network(0));
        List<Integer> done = new ArrayList<>();
        share.awaitTurn(() -> done.add(1));
        current.set(other);
        share.awaitTurn(() -> done.add(2));
        loop.rounds(2);
        assertEquals(List.of(), done);
        other.rounds(2);
        assertEquals(List.of(1, 2), done);
        assertFalse(share.isWaiting());
    }

    @Test
    void aFailedTurnDoesNotStopTheOthers() {
        new WorkShare(() -> loop, () -> network(0)).awaitTurn(() -> {
            throw new IllegalStateException("an internal error");
        });
        AtomicLong done = new AtomicLong();
        new WorkShare(() -> loop, () -> network(1)).awaitTurn(done::incrementAndGet);
        assertThrows(IllegalStateException.class, () -> loop.rounds(1));
        loop.rounds(1);
        assertEquals(1, done.get());
    }
}

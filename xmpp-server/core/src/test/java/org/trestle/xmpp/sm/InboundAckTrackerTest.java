package org.trestle.xmpp.sm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SimTimers;

final class InboundAckTrackerTest {
    private final FakeHost host = new FakeHost();
    private final InboundAckTracker tracker = new InboundAckTracker(host);
    private final List<Integer> acks = new ArrayList<>();

    /** A replicated session whose barriers complete when the test says so. */
    private static final class FakeHost implements InboundAckTracker.Host {
        final Queue<Runnable> barriers = new ArrayDeque<>();
        Executor nextFrame = Runnable::run;
        long nanos;
        boolean hasStandby = true;
        boolean superseded;
        int replicatedCounts;
        int nodeBarriers;

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void executeLater(Runnable task) {
            task.run();
        }

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public boolean isReplicated() {
            return true;
        }

        @Override
        public boolean hasStandby() {
            return hasStandby;
        }

        @Override
        public boolean isSuperseded() {
            return superseded;
        }

        @Override
        public void afterBarrier(Runnable task) {
            nodeBarriers++;
            barriers.add(task);
        }

        @Override
        public void afterLoopBarrier(Runnable task) {
            barriers.add(task);
        }

        @Override
        public void beforeNextFrame(Runnable task) {
            nextFrame.execute(task);
        }

        @Override
        public void deliveredCountChanged() {
            replicatedCounts++;
        }
    }

    private void receive(int stanzas) {
        for (int i = 0; i < stanzas; i++) {
            tracker.increment();
        }
    }

    private void completeBarrier() {
        host.barriers.remove().run();
    }

    private void completeAllBarriers() {
        while (!host.barriers.isEmpty()) {
            completeBarrier();
        }
    }

    @Test
    void acknowledgesOnlyAfterTheRecipientsHaveTheStanzaAndTheStandbyHasTheCount() {
        receive(1);
        tracker.whenSafe(acks::add);
        assertEquals(0, tracker.delivered());

        completeBarrier();
        assertEquals(1, tracker.delivered());
        assertEquals(1, host.replicatedCounts);
        assertEquals(List.of(), acks);
        assertFalse(tracker.isSettled());

        completeBarrier();
        assertEquals(List.of(1), acks);
        assertTrue(tracker.isSettled());
        assertTrue(host.barriers.isEmpty());
    }

    @Test
    void onlyANewCountWaitsForTheNextFrame() {
        Queue<Runnable> postponed = new ArrayDeque<>();
        host.nextFrame = postponed::add;
        receive(1);
        tracker.whenSafe(acks::add);
        completeAllBarriers();
        assertEquals(0, host.replicatedCounts);

        postponed.remove().run();
        assertEquals(1, host.replicatedCounts);
        assertEquals(List.of(), acks);
        completeBarrier();
        assertEquals(List.of(1), acks);
    }

    @Test
    void aBarrierDoesNotCoverStanzasThatArriveDuringIt() {
        receive(3);
        assertEquals(1, host.barriers.size());
        completeBarrier();
        assertEquals(1, tracker.delivered());
        completeBarrier();
        assertEquals(3, tracker.delivered());
    }

    @Test
    void onlyADirectStanzaNeedsABarrierOfAllEventLoops() {
        tracker.incrementOnOwnLoop();
        completeAllBarriers();
        assertEquals(0, host.nodeBarriers);

        receive(1);
        completeAllBarriers();
        assertEquals(1, host.nodeBarriers, "the round that confirms the count stays on the session's loop");

        tracker.incrementOnOwnLoop();
        receive(1);
        tracker.incrementOnOwnLoop();
        completeBarrier();
        assertEquals(2, host.nodeBarriers, "the direct stanza has arrived during the previous round");
        receive(1);
        completeAllBarriers();
        assertEquals(3, host.nodeBarriers);
        assertTrue(tracker.isSettled());
    }

    @Test
    void oneBarrierIsEnoughWithoutAStandby() {
        host.hasStandby = false;
        receive(1);
        tracker.whenSafe(acks::add);
        completeBarrier();
        assertEquals(List.of(1), acks);
    }

    @Test
    void stanzasBeforeEnablingHaveSequenceNumbersButAreNotCounted() {
        tracker.restore(5, 0, 0, null);
        receive(2);
        assertEquals(2, tracker.handled());
        assertEquals(8, tracker.sequenceNumber());
    }

    @Test
    void aPendingCommitDelaysItsStanzaAndAllLaterOnes() {
        receive(1);
        completeAllBarriers();
        CompletableFuture<Void> commit = new CompletableFuture<>();
        tracker.deferAckUntil(commit);
        receive(2);
        tracker.whenSafe(acks::add);
        completeAllBarriers();
        assertEquals(1, tracker.handled());
        assertEquals(List.of(), acks);

        commit.completeExceptionally(new IllegalStateException("the client receives an error instead"));
        completeAllBarriers();
        assertEquals(3, tracker.handled());
        assertEquals(List.of(3), acks);
    }

    @Test
    void aSupersededSessionAcknowledgesNothingMore() {
        receive(1);
        tracker.whenSafe(acks::add);
        completeBarrier();
        host.superseded = true;
        completeAllBarriers();
        assertEquals(List.of(), acks);
    }

    @Test
    void anOverdueRequestGetsTheSafeCountAndLaterTheFullOne() {
        receive(1);
        completeAllBarriers();
        receive(1);
        tracker.whenSafe(acks::add);
        tracker.sendPartialAckIfOverdue();
        assertEquals(List.of(), acks);

        host.nanos += Duration.ofSeconds(4).toNanos();
        tracker.sendPartialAckIfOverdue();
        assertEquals(List.of(1), acks);
        completeAllBarriers();
        assertEquals(List.of(1, 2), acks);
    }

    @Test
    void onlyTheNewestRequestsAreKept() {
        for (int i = 0; i < 100; i++) {
            receive(1);
            tracker.whenSafe(acks::add);
        }
        completeAllBarriers();
        assertEquals(IntStream.rangeClosed(37, 100).boxed().toList(), acks);
    }

    @Test
    void aLocalResumptionWaitsUntilEverythingIsSafe() {
        SimTimers timers = new SimTimers();
        CompletableFuture<Void> commit = new CompletableFuture<>();
        receive(1);
        tracker.deferAckUntil(commit);
        receive(1);
        CompletableFuture<Boolean> first = tracker.awaitSettled(timers).toCompletableFuture();
        completeAllBarriers();
        assertFalse(first.isDone());
        timers.advance(Duration.ofSeconds(3));
        assertFalse(first.getNow(true));

        CompletableFuture<Boolean> second = tracker.awaitSettled(timers).toCompletableFuture();
        commit.complete(null);
        completeAllBarriers();
        assertTrue(second.getNow(false));
        assertEquals(2, tracker.delivered());
    }

    @Test
    void countsWrapAroundAndSequenceNumbersSkipZero() {
        for (int start : new int[] {Integer.MAX_VALUE, -1}) {
            tracker.restore(0, start, 0, null);
            assertEquals(start == -1 ? 1 : Integer.MIN_VALUE, tracker.sequenceNumber());
            receive(2);
            tracker.whenSafe(acks::add);
            assertEquals(List.of(), acks);
            completeAllBarriers();
            assertEquals(List.of(start + 2), acks);
            acks.clear();
        }
    }

    @Test
    void aMigratedSessionRecognizesResentRoomMessages() {
        assertFalse(tracker.hasMigrated());
        tracker.restore(0, 5, 7, null);
        assertTrue(tracker.hasMigrated());
        assertTrue(tracker.wasCommitted(7));
        assertFalse(tracker.wasCommitted(8));
        assertFalse(tracker.wasCommitted(0));

        host.nanos += Duration.ofHours(1).toNanos(); // A long backlog or a rate limit may delay the resent stanzas.
        assertTrue(tracker.hasMigrated());
    }

    @Test
    void aBacklogIsAcknowledgedAsItsCommitsFinish() {
        CompletableFuture<Void> first = new CompletableFuture<>();
        CompletableFuture<Void> second = new CompletableFuture<>();
        receive(1);
        for (CompletableFuture<Void> commit : List.of(first, second, new CompletableFuture<Void>())) {
            tracker.deferAckUntil(commit);
            receive(1);
        }
        completeAllBarriers();

        first.complete(null);
        completeAllBarriers();
        assertEquals(2, tracker.delivered());
        second.complete(null);
        completeAllBarriers();
        assertEquals(3, tracker.delivered());
    }

    @Test
    void aJournalStartsOnlyWhenNoEarlierStanzaCanBeResent() {
        receive(1);
        assertFalse(tracker.startJournal());
        completeAllBarriers();
        assertTrue(tracker.startJournal());
    }
}

package org.trestle.xmpp.endpoint.batch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SystemTimers;
import org.trestle.base.time.Timers;

class LoopBatcherTest {
    private static final int PERIOD = 60_000;
    private static final int FULL = 8;

    private final EventLoop loop = new DefaultEventLoop();
    /** The clock is frozen, so after one batch the next is never due by itself. */
    private final AtomicLong time = new AtomicLong();

    private final Timers real = new SystemTimers(loop);
    private final Timers frozen = new Timers() {
        @Override
        public long nanos() {
            return time.get();
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return real.after(delay, task);
        }
    };
    private final LoopBatcher batcher = new LoopBatcher(frozen, FULL, Runnable::run);
    private final List<String> done = new ArrayList<>();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private void soon(String word) {
        batcher.add(loop, () -> done.add(word), 1);
        batcher.schedule(loop, PERIOD);
    }

    private List<String> afterwards() throws Exception {
        CompletableFuture<List<String>> all = new CompletableFuture<>();
        // A scheduled batch passes through the task queue twice.
        loop.execute(() -> loop.execute(() -> all.complete(List.copyOf(done))));
        return all.get(60, TimeUnit.SECONDS);
    }

    @Test
    void firstTaskAfterIdleRunsImmediatelyAndLaterOnesAreBatched() throws Exception {
        soon("a");
        assertEquals(List.of("a"), afterwards());
        soon("b");
        soon("c");
        assertEquals(List.of("a"), afterwards());
        loop.execute(() -> batcher.flush(loop));
        assertEquals(List.of("a", "b", "c"), afterwards());
    }

    @Test
    void fullBatchDoesNotWait() throws Exception {
        soon("first");
        assertEquals(1, afterwards().size());
        for (int i = 1; i < FULL; i++) {
            soon("more");
        }
        assertEquals(1, afterwards().size());
        soon("enough");
        assertEquals(1 + FULL, afterwards().size());
        soon("the next");
        assertEquals(1 + FULL, afterwards().size());
    }

    @Test
    void batchRunsWhenThePeriodElapses() throws Exception {
        LoopBatcher timed = new LoopBatcher(real, FULL, Runnable::run);
        timed.schedule(loop, 30);
        CompletableFuture<Void> went = new CompletableFuture<>();
        timed.add(loop, () -> went.complete(null), 1);
        timed.schedule(loop, 30);
        went.get(60, TimeUnit.SECONDS);
    }

    @Test
    void taskWithShortPeriodDoesNotWaitForLongerOne() throws Exception {
        soon("a");
        assertEquals(List.of("a"), afterwards());
        soon("b");
        CompletableFuture<Void> ran = new CompletableFuture<>();
        batcher.add(loop, () -> ran.complete(null), 1);
        batcher.schedule(loop, 1);
        ran.get(60, TimeUnit.SECONDS);
        assertEquals(List.of("a", "b"), afterwards());
    }

    @Test
    void taskDoesNotOvertakeAnEarlierTaskOfTheLoop() throws Exception {
        loop.submit(() -> {
                    batcher.now(loop, () -> done.add("a"));
                    loop.execute(() -> done.add("b"));
                    batcher.now(loop, () -> done.add("c"));
                })
                .get(60, TimeUnit.SECONDS);
        assertEquals(List.of("a", "b", "c"), afterwards());
    }

    @Test
    void unscheduledTasksRunBeforeTheNextImmediateTask() throws Exception {
        batcher.add(loop, () -> done.add("a"), 1);
        batcher.add(loop, () -> done.add("b"), 1);
        assertEquals(List.of(), afterwards());
        batcher.now(loop, () -> done.add("c"));
        assertEquals(List.of("a", "b", "c"), afterwards());
    }

    @Test
    void delayedTasksAreBatchedInOrder() throws Exception {
        batcher.within(loop, PERIOD, () -> done.add("a"));
        batcher.within(loop, PERIOD, () -> done.add("b"));
        assertEquals(List.of(), afterwards());
        batcher.now(loop, () -> done.add("c"));
        assertEquals(List.of("a", "b", "c"), afterwards());
        CompletableFuture<Void> went = new CompletableFuture<>();
        new LoopBatcher(real, FULL, Runnable::run).within(loop, 1, () -> went.complete(null));
        went.get(60, TimeUnit.SECONDS);
    }

    @Test
    void longBatchYieldsAndKeepsItsOrder() throws Exception {
        for (String word : List.of("a", "b", "c")) {
            batcher.add(
                    loop,
                    () -> {
                        done.add(word);
                        time.addAndGet(TimeUnit.MILLISECONDS.toNanos(30));
                    },
                    1);
        }
        loop.submit(
                        () -> { // Queue both before either runs.
                            batcher.now(loop, () -> done.add("d"));
                            loop.execute(() -> done.add("somebody else"));
                        })
                .get(60, TimeUnit.SECONDS);
        while (afterwards().size() < 5) {
            Thread.onSpinWait();
        }
        assertEquals(List.of("a", "somebody else", "b", "c", "d"), afterwards());
    }

    @Test
    void failingTaskDoesNotBlockTheOthers() throws Exception {
        batcher.add(
                loop,
                () -> {
                    throw new IllegalStateException("on purpose");
                },
                1);
        batcher.add(loop, () -> done.add("b"), 1);
        loop.execute(() -> batcher.flush(loop));
        assertEquals(List.of("b"), afterwards());
    }
}

package org.trestle.xmpp.feature.muc.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RoomBatcherTest {
    private static final int PERIOD = 60_000;

    private final EventLoop loop = new DefaultEventLoop();
    /** The clock is frozen, so after one batch the next is never due by itself. */
    private final AtomicLong time = new AtomicLong();

    private final RoomBatcher pace = new RoomBatcher(time::get, Runnable::run);
    private final List<String> done = new ArrayList<>();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private void soon(String word) {
        pace.add(loop, () -> done.add(word));
        pace.schedule(loop, PERIOD);
    }

    private List<String> afterwards() throws Exception {
        CompletableFuture<List<String>> all = new CompletableFuture<>();
        loop.execute(() -> all.complete(List.copyOf(done)));
        return all.get(60, TimeUnit.SECONDS);
    }

    @Test
    void firstTaskAfterIdleRunsImmediatelyAndLaterOnesAreBatched() throws Exception {
        soon("a");
        assertEquals(List.of("a"), afterwards());
        soon("b");
        soon("c");
        assertEquals(List.of("a"), afterwards());
        loop.execute(() -> pace.flush(loop));
        assertEquals(List.of("a", "b", "c"), afterwards());
    }

    @Test
    void fullBatchDoesNotWait() throws Exception {
        soon("first");
        assertEquals(1, afterwards().size());
        for (int i = 1; i < RoomBatcher.FULL_BATCH_TASKS; i++) {
            soon("more");
        }
        assertEquals(1, afterwards().size());
        soon("enough");
        assertEquals(1 + RoomBatcher.FULL_BATCH_TASKS, afterwards().size());
        soon("the next");
        assertEquals(1 + RoomBatcher.FULL_BATCH_TASKS, afterwards().size());
    }

    @Test
    void batchRunsWhenThePeriodElapses() throws Exception {
        RoomBatcher real = new RoomBatcher(System::nanoTime, Runnable::run);
        real.schedule(loop, 30);
        CompletableFuture<Void> went = new CompletableFuture<>();
        real.add(loop, () -> went.complete(null));
        real.schedule(loop, 30);
        went.get(60, TimeUnit.SECONDS);
    }

    @Test
    void unscheduledTasksRunBeforeTheNextImmediateTask() throws Exception {
        pace.add(loop, () -> done.add("a"));
        pace.add(loop, () -> done.add("b"));
        assertEquals(List.of(), afterwards());
        pace.now(loop, () -> done.add("c"));
        assertEquals(List.of("a", "b", "c"), afterwards());
    }

    @Test
    void delayedTasksAreBatchedInOrder() throws Exception {
        pace.within(loop, PERIOD, () -> done.add("a"));
        pace.within(loop, PERIOD, () -> done.add("b"));
        assertEquals(List.of(), afterwards());
        pace.now(loop, () -> done.add("c"));
        assertEquals(List.of("a", "b", "c"), afterwards());
        CompletableFuture<Void> went = new CompletableFuture<>();
        new RoomBatcher(System::nanoTime, Runnable::run).within(loop, 1, () -> went.complete(null));
        went.get(60, TimeUnit.SECONDS);
    }

    @Test
    void longBatchYieldsAndKeepsItsOrder() throws Exception {
        for (String word : List.of("a", "b", "c")) {
            pace.add(loop, () -> {
                done.add(word);
                time.addAndGet(TimeUnit.MILLISECONDS.toNanos(30));
            });
        }
        loop.submit(
                        () -> { // Queue both before either runs.
                            pace.now(loop, () -> done.add("d"));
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
        pace.add(loop, () -> {
            throw new IllegalStateException("on purpose");
        });
        pace.add(loop, () -> done.add("b"));
        loop.execute(() -> pace.flush(loop));
        assertEquals(List.of("b"), afterwards());
    }
}

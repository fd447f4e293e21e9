package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.StoreFixture;

final class DataLossGuardTest extends StoreFixture {

    private static final ConsoleRequest PLAIN = new ConsoleRequest(List.of(), Map.of(), null, true, null);
    private static final ConsoleRequest FORCED = new ConsoleRequest(List.of(), Map.of("--force", ""), null, true, null);

    @Test
    void onlyAKnownEmptyLossPassesWithoutForce() throws Exception {
        start(1);
        Cluster node = cluster.node(0).cluster;
        DataLoss loss = DataLoss.of(1, "file", "files").and(0, "room", "rooms").and(2, "message", "messages");
        DataLossGuard.Estimator unknown = () -> {
            throw new ConsoleException(ErrorCategory.BUSY, "the database is down");
        };

        assertEquals(DataLoss.NONE, DataLossGuard.check(node, PLAIN, () -> DataLoss.of(0, "file", "files")));
        assertEquals(
                "this would permanently delete 1 file and 2 messages. Nothing was changed; repeat the command with --force",
                assertThrows(ConsoleException.class, () -> DataLossGuard.check(node, PLAIN, () -> loss))
                        .getMessage());
        assertEquals(loss, DataLossGuard.check(node, FORCED, () -> loss));
        assertTrue(assertThrows(ConsoleException.class, () -> DataLossGuard.check(node, PLAIN, unknown))
                .getMessage()
                .contains("the database is down"));
        assertEquals(
                "an unknown amount of data",
                DataLossGuard.check(node, FORCED, unknown).describe());
    }

    @Test
    void operationsOnDifferentNodesNeverOverlap() throws Exception {
        start(3);
        AtomicInteger running = new AtomicInteger();
        ExecutorService operators = Executors.newFixedThreadPool(3);
        try {
            List<Future<Integer>> overlaps = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                Cluster node = cluster.node(i % 3).cluster;
                overlaps.add(operators.submit(() -> DestructiveOperationLock.run(node, "test", () -> {
                    int others = running.getAndIncrement();
                    Await.appliedEverywhere(node, node.tables().barrier());
                    return others + running.decrementAndGet();
                })));
            }
            for (Future<Integer> overlap : overlaps) {
                assertEquals(0, overlap.get());
            }
        } finally {
            operators.shutdown();
        }
    }

    @Test
    void aPinnedLockOutlastsItsEpoch() throws Exception {
        start(2);
        Cluster first = cluster.node(1).cluster;
        AtomicInteger steps = new AtomicInteger();
        ExecutorService operator = Executors.newSingleThreadExecutor();
        try {
            Future<Integer> second = DestructiveOperationLock.run(first, "first", () -> {
                DestructiveOperationLock.pin(first);
                assertDoesNotThrow(cluster.node(1)::startEpoch);
                assertDoesNotThrow(() -> operator.submit(() -> DestructiveOperationLock.releaseAbandoned(first))
                        .get());
                // Without the pin, the second operation would have ended within three uses of the log.
                CompletableFuture<Void> waiting = new CompletableFuture<>();
                completeAfterUsesOfTheLog(3, waiting);
                Future<Integer> other = operator.submit(
                        () -> DestructiveOperationLock.run(cluster.node(0).cluster, "second", steps::incrementAndGet));
                Await.done(waiting, Await.CHANGE_TIMEOUT);
                assertEquals(1, steps.incrementAndGet());
                return other;
            });
            assertEquals(2, second.get());
        } finally {
            operator.shutdown();
        }
    }

    private void completeAfterUsesOfTheLog(int uses, CompletableFuture<Void> done) {
        if (uses == 0) {
            done.complete(null);
        } else {
            cluster.beforeNextEntry(() -> completeAfterUsesOfTheLog(uses - 1, done));
        }
    }

    @Test
    void aPinnedLockEndsWhenItsNodeReturnsOrIsRemoved() throws Exception {
        start(2);
        Cluster first = cluster.node(1).cluster;
        Cluster second = cluster.node(0).cluster;
        failWhilePinned(first);
        DestructiveOperationLock.releaseAbandoned(first);
        assertTrue(DestructiveOperationLock.run(second, "second", () -> true));
        failWhilePinned(first);
        assertTrue(DestructiveOperationLock.run(second, "remove", first.self(), () -> true));
    }

    private void failWhilePinned(Cluster node) throws Exception {
        assertThrows(
                IllegalStateException.class,
                () -> DestructiveOperationLock.run(node, "first", () -> {
                    DestructiveOperationLock.pin(node);
                    cluster.beforeNextEntry(() -> {
                        throw new IllegalStateException("the node stops before it releases the lock");
                    });
                    return true;
                }));
        cluster.node(1).startEpoch();
    }

    @Test
    void anOperationThatHasLostItsLockChangesNothingMore() throws Exception {
        start(2);
        chat("kept");
        Cluster first = cluster.node(1).cluster;
        List<DestructiveOperationLock.Operation<?>> steps = List.of(
                () -> Await.done(store(1).write().deleteOwner(ALICE.owner()).commit(), Await.CHANGE_TIMEOUT),
                () -> Await.done(first.tables().commitStaged("rollback", 0), Await.CHANGE_TIMEOUT),
                () -> {
                    DestructiveOperationLock.pin(first);
                    return true;
                });

        for (DestructiveOperationLock.Operation<?> step : steps) {
            ConsoleException failure = assertThrows(
                    ConsoleException.class,
                    () -> DestructiveOperationLock.run(first, "first", () -> {
                        assertDoesNotThrow(cluster.node(1)::startEpoch);
                        assertTrue(DestructiveOperationLock.run(cluster.node(0).cluster, "second", () -> true));
                        return step.run();
                    }));
            assertTrue(failure.getMessage().startsWith("\"first\" has stopped"), failure.getMessage());
        }

        assertEquals(List.of("kept"), texts(0, ALICE));
        assertTrue(DestructiveOperationLock.run(
                first,
                "first",
                () -> Await.done(store(1).write().deleteOwner(ALICE.owner()).commit(), Await.CHANGE_TIMEOUT)
                        .applied()));
    }
}

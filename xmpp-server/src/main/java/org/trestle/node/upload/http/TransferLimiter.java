package org.trestle.node.upload.http;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.LimitedResource;
import org.trestle.cluster.budget.NodeMemory;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.ResourceBudget;

/** Limits the transfers in progress on this node, in total and for each account or address. Thread-safe. */
final class TransferLimiter {
    /** The most memory that one transfer buffers. */
    private static final int TRANSFER_BYTES = 192 * 1024;

    private static final int MIN_TRANSFERS = 64;
    private static final int PEER_SHARE_DIVISOR = 4;

    private final ResourceBudget budget;
    private final Map<String, Integer> byPeer = new ConcurrentHashMap<>();

    TransferLimiter(MeterRegistry registry) {
        budget = new ResourceBudget(
                LimitedResource.FILE_TRANSFERS,
                Math.max(MIN_TRANSFERS, NodeMemory.heapPercent(15) / TRANSFER_BYTES),
                registry);
    }

    /** Admits a transfer and returns the action to run when it ends. Returns null if a limit is reached. */
    @Nullable
    Runnable begin(String peer, Priority priority) {
        if (byPeer.merge(peer, 1, Integer::sum) > budget.limit() / PEER_SHARE_DIVISOR
                || !budget.tryAcquire(1, priority)) {
            decrement(peer);
            return null;
        }
        return () -> {
            decrement(peer);
            budget.release(1);
        };
    }

    private void decrement(String peer) {
        byPeer.computeIfPresent(peer, (key, count) -> count == 1 ? null : count - 1);
    }
}

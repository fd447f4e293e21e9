package org.trestle.xmpp.session;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Removes the directory entries of closed endpoints and retries until the cluster commits the removal, because a stale
 * entry would attract stanzas. Its size is bounded by the number of endpoints that closed while the cluster was
 * unavailable.
 */
public final class PendingUnbinds {
    private final BooleanSupplier serving;
    private final Map<String, CompletableFuture<Boolean>> underWay = new ConcurrentHashMap<>();
    private final Map<String, Supplier<? extends CompletionStage<Void>>> kept = new ConcurrentHashMap<>();

    /** @param serving whether this node is serving; retries are suspended while it is not */
    public PendingUnbinds(BooleanSupplier serving) {
        this.serving = serving;
    }

    /**
     * Runs {@code attempt} now, and retries it later if it fails.
     *
     * @param id the ID of the endpoint
     */
    public void giveBack(String id, Supplier<? extends CompletionStage<Void>> attempt) {
        CompletableFuture<Boolean> attempted = new CompletableFuture<>();
        underWay.put(id, attempted);
        attempt.get().whenComplete((done, failed) -> {
            underWay.remove(id);
            attempted.complete(failed == null);
            if (failed != null) {
                kept.put(id, attempt);
            }
        });
    }

    /** Called about once a second. */
    public void tick() {
        if (!kept.isEmpty() && serving.getAsBoolean()) {
            Map<String, Supplier<? extends CompletionStage<Void>>> now = Map.copyOf(kept);
            kept.keySet().removeAll(now.keySet());
            now.forEach(this::giveBack);
        }
    }

    /** Completes when all attempts that are now in flight have succeeded or failed. */
    public CompletionStage<Void> settled() {
        return CompletableFuture.allOf(underWay.values().toArray(CompletableFuture[]::new));
    }

    public int size() {
        return kept.size();
    }
}

package org.trestle.xmpp.endpoint;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Removes closed endpoints from the cluster's session directory. Each removal is retried until it is committed, because
 * stanzas would still be routed to a stale entry. The retry list holds at most the endpoints that closed while the
 * cluster was unavailable.
 */
public final class PendingUnbinds {
    private final BooleanSupplier serving;
    private final Map<String, CompletableFuture<Boolean>> inFlight = new ConcurrentHashMap<>();
    private final Map<String, Supplier<? extends CompletionStage<Void>>> toRetry = new ConcurrentHashMap<>();

    /**
     * Creates an instance with no pending removals.
     *
     * @param serving returns whether this node is in service. Failed removals from the session directory are retried
     *     only while it returns true
     */
    public PendingUnbinds(BooleanSupplier serving) {
        this.serving = serving;
    }

    /**
     * Runs {@code attempt} now, and retries it later if it fails.
     *
     * @param id the ID of the endpoint
     */
    public void unbind(String id, Supplier<? extends CompletionStage<Void>> attempt) {
        CompletableFuture<Boolean> attempted = new CompletableFuture<>();
        inFlight.put(id, attempted);
        attempt.get().whenComplete((done, failed) -> {
            inFlight.remove(id);
            attempted.complete(failed == null);
            if (failed != null) {
                toRetry.put(id, attempt);
            }
        });
    }

    /** Retries the failed removals. Called about once a second. */
    public void tick() {
        if (!toRetry.isEmpty() && serving.getAsBoolean()) {
            Map<String, Supplier<? extends CompletionStage<Void>>> now = Map.copyOf(toRetry);
            toRetry.keySet().removeAll(now.keySet());
            now.forEach(this::unbind);
        }
    }

    /**
     * Returns a stage that completes when every removal from the session directory that is now in flight has succeeded
     * or failed.
     */
    public CompletionStage<Void> settled() {
        return CompletableFuture.allOf(inFlight.values().toArray(CompletableFuture[]::new));
    }
}

package org.trestle.xmpp.endpoint;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.stanza.Stanza;

/**
 * Counts the stanzas from one endpoint that are waiting for the cluster to commit a change, and pauses reading from the
 * endpoint while there are too many, while it exceeds a rate limit, or while it awaits its turn under overload.
 * Unlike a {@link Backpressure} pause, this pause
 * has no time limit, because only the endpoint's own requests cause it. Confined to the event loop of the endpoint.
 */
final class InFlightCommitLimiter {
    private static final int MAX_REQUESTS = 64;
    private static final long MAX_BYTES = 1024 * 1024;

    /** A service may have this many times more pending, because a pause would delay all of its rooms and users. */
    private static final int SERVICE_FACTOR = 8;

    /** A pending request holds its parsed elements, which occupy about this multiple of its serialized size. */
    private static final int PARSED_FACTOR = 4;

    private static final long CATCH_UP_NANOS = Duration.ofSeconds(1).toNanos();

    private final Endpoint endpoint;
    private final BudgetShares shares;
    private int requests;
    private long bytes;
    private int pauses;
    private long resumedNanos;
    private boolean full;

    InFlightCommitLimiter(Endpoint endpoint, BudgetShares shares) {
        this.endpoint = endpoint;
        this.shares = shares;
        this.resumedNanos = endpoint.context().nanos() - CATCH_UP_NANOS;
    }

    void add(Stanza request, CompletionStage<?> done) {
        long size = (long) request.footprint() * PARSED_FACTOR;
        Principal payer = endpoint.principal();
        shares.acquire(payer, size);
        requests++;
        bytes += size;
        update();
        done.whenComplete((result, failure) -> endpoint.onLoop(() -> {
            shares.release(payer, size);
            requests--;
            bytes -= size;
            update();
        }));
    }

    void pauseFor(Duration time) {
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        pauseUntil(elapsed);
        endpoint.context().timers().after(time, () -> elapsed.complete(null));
    }

    void pauseUntil(CompletionStage<?> end) {
        pauses++;
        update();
        end.whenComplete((result, failure) -> endpoint.onLoop(() -> {
            pauses--;
            update();
        }));
    }

    /** Returns whether reading is paused, or was so recently that more input probably waits. */
    boolean isDelayingInput() {
        return full || endpoint.context().nanos() - resumedNanos < CATCH_UP_NANOS;
    }

    /** Returns whether reading from the endpoint must pause. */
    boolean isFull() {
        return full;
    }

    private void update() {
        int factor = endpoint.priority() == Priority.RESERVED ? SERVICE_FACTOR : 1;
        boolean now = pauses > 0
                || requests >= MAX_REQUESTS * factor
                || bytes >= MAX_BYTES * factor
                || (requests > 0 && !endpoint.context().memory().admitsPending(endpoint.principal()));
        if (now != full) {
            full = now;
            resumedNanos = endpoint.context().nanos();
            endpoint.updateReading();
        }
    }
}

package org.trestle.xmpp.endpoint;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.stanza.Stanza;

/**
 * Counts the stanzas from one endpoint that are waiting for the cluster to commit a change, and pauses reading from the
 * endpoint while there are too many, or while it exceeds a rate limit. Unlike a {@link Backpressure} pause, this pause
 * has no time limit, because only the endpoint's own requests cause it. Confined to the event loop of the endpoint.
 */
final class InFlightCommitLimiter {
    private static final int MAX_REQUESTS = 64;
    private static final long MAX_BYTES = 1024 * 1024;

    /** A service may have this many times more pending, because a pause would delay all of its rooms and users. */
    private static final int SERVICE_FACTOR = 8;

    /** A pending request holds its parsed elements, which occupy about this multiple of its serialized size. */
    private static final int PARSED_FACTOR = 4;

    private final Endpoint endpoint;
    private final BudgetShares shares;
    private int requests;
    private long bytes;
    private int timedPauses;
    private boolean full;

    InFlightCommitLimiter(Endpoint endpoint, BudgetShares shares) {
        this.endpoint = endpoint;
        this.shares = shares;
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
        timedPauses++;
        update();
        endpoint.context()
                .timers()
                .after(
                        time,
                        () -> endpoint.onLoop(() -> {
                            timedPauses--;
                            update();
                        }));
    }

    /** Returns whether reading from the endpoint must pause. */
    boolean isFull() {
        return full;
    }

    private void update() {
        int factor = endpoint.priority() == Priority.RESERVED ? SERVICE_FACTOR : 1;
        boolean now = timedPauses > 0
                || requests >= MAX_REQUESTS * factor
                || bytes >= MAX_BYTES * factor
                || (requests > 0
                        && !(shares.budget().admits(0, Priority.UNAUTHENTICATED)
                                && shares.admits(endpoint.principal(), 0)));
        if (now != full) {
            full = now;
            endpoint.updateReading();
        }
    }
}

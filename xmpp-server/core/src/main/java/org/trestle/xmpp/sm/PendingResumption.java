package org.trestle.xmpp.sm;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.trestle.xmpp.session.ClientSession;

/**
 * Waits until {@code <resumed/>} may count every stanza that a detached session has received. Each of them must be settled, or
 * certain to be even if the session ends and its node fails. The wait never lasts until a recipient returns, because the standby
 * takes custody of the stanzas that wait. Confined to the session's event loop.
 */
final class PendingResumption {
    /** How often a waiting resumption checks whether its client or its session has gone. */
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

    private final ResumableStream stream;
    private final ClientSession session;
    private final BooleanSupplier isWanted;
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();

    /** @param isWanted whether the client still waits for the result */
    PendingResumption(ResumableStream stream, BooleanSupplier isWanted) {
        this.stream = stream;
        this.session = stream.session();
        this.isWanted = isWanted;
    }

    /** Completes with true when the resumption must be examined again, or with false if a session without a journal takes too long. */
    CompletionStage<Boolean> start() {
        InboundAckTracker inbound = stream.inbound();
        StreamManagementReplication replication = stream.replication();
        if (inbound.journal() == null) {
            return inbound.awaitSettled(session.context().timers());
        }
        inbound.awaitEarlierCommits().thenRun(() -> replication.whenPassedOn(this::promise));
        scheduleCheck();
        return result;
    }

    private void promise() {
        if (result.isDone() || isObsolete()) {
            result.complete(true);
            return;
        }
        int count = stream.inbound().handled();
        stream.replication().whenReplicated(() -> {
            if (!session.isSuperseded()) {
                stream.inbound().mayReport(count);
            }
            result.complete(true);
        });
    }

    private boolean isObsolete() {
        return !isWanted.getAsBoolean() || session.isClosed() || session.isSuperseded();
    }

    private void scheduleCheck() {
        session.context().timers().after(CHECK_INTERVAL, () -> session.onLoop(this::check));
    }

    private void check() {
        if (isObsolete()) {
            result.complete(true);
        } else if (!result.isDone()) {
            scheduleCheck();
        }
    }
}

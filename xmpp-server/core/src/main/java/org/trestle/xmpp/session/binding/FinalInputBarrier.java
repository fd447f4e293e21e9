package org.trestle.xmpp.session.binding;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;

/**
 * Delays a binding while the resource's previous session, on any node, handles the stanzas that its client has sent before it left.
 * A script that runs twice would otherwise discard the end of its first batch. Thread-safe.
 */
final class FinalInputBarrier {
    private static final String SUBJECT = "session-final-input";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The client may be logging in because the other node has failed, so it does not wait for the timeout of the request. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);

    /** Leaves time to refuse the binding before the login times out. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Timers timers;

    FinalInputBarrier(Cluster cluster, Endpoints endpoints, Timers timers) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.timers = timers;
        cluster.rpc()
                .register(
                        SUBJECT,
                        id -> CompletableFuture.completedFuture(new byte[] {
                            (byte) (isBusyHere(new String(id, StandardCharsets.UTF_8)) ? 1 : 0)
                        }));
    }

    /** Returns null if there is nothing to wait for. Otherwise the stage completes with whether the input has ended in time. */
    @Nullable
    CompletionStage<Boolean> await(BareJid account, @Nullable String resource) {
        Binding previous = resource == null ? null : cluster.directory().binding(account.toString(), resource);
        if (previous == null || previous.waiting()) {
            return null;
        }
        boolean mayBeBusy = previous.node().equals(cluster.self())
                ? isBusyHere(previous.session())
                : cluster.level() >= Cluster.LEVEL_FENCED_DELIVERY;
        return mayBeBusy ? poll(previous, timers.nanos() + MAX_WAIT.toNanos(), true) : null;
    }

    private CompletionStage<Boolean> poll(Binding previous, long deadlineNanos, boolean isFirst) {
        CompletableFuture<Boolean> busy = new CompletableFuture<>();
        if (isFirst) {
            timers.after(ANSWER_TIMEOUT, () -> busy.complete(false));
        }
        cluster.rpc()
                .call(previous.node(), SUBJECT, previous.session().getBytes(StandardCharsets.UTF_8))
                .whenComplete((answer, failed) -> busy.complete(failed == null && answer.length > 0 && answer[0] == 1));
        return busy.thenCompose(isBusy -> isBusy && timers.nanos() - deadlineNanos < 0
                ? Retry.pause(timers, POLL_INTERVAL).thenCompose(elapsed -> poll(previous, deadlineNanos, false))
                : CompletableFuture.completedFuture(!isBusy));
    }

    private boolean isBusyHere(String session) {
        Endpoint endpoint = endpoints.get(session);
        return endpoint != null && endpoint.hasFinalInput();
    }
}

package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;

/**
 * Puts the messages of a resumable session into the log without gaps. The log takes every number up to a session's highest for a
 * duplicate, so a message behind a failed one would hide that failure from the session's next node.
 *
 * <p>A commit that is sent while a message is in flight therefore requires that message to be in the log. When a message fails, its
 * successors fail too, and all are submitted again in order. A message is refused only for a lasting reason, and the next one then
 * waits until the standby has the error. Confined to the session's event loop.
 *
 * <p>Two rows hold the numbers of a session's last room message and last archived message. One message of up to 64 KiB may go into the log
 * without waiting for the standby if all earlier stanzas are settled, because the next node finds it by its row. If a row names a later
 * message, the node had continued without its standby, and the session ends. A room message of more than 224 KiB is not chained.
 */
final class CommitChain {
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** Ends the retries of a command that the cluster keeps refusing. A node that cannot commit is fenced much earlier. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(60);

    /** The session. As an executor, it queues tasks on its event loop. */
    interface Host extends Executor {
        /** Submits a change. A failure means that the change will not take effect later. */
        CompletionStage<Tables.Outcome> submit(Tables tables, Change change);

        /** Returns whether this node may still commit for the session. */
        boolean mayRetry();

        /** Runs a task when the standby has the errors that were routed to the session so far. */
        void afterErrorsReplicated(Runnable task);
    }

    private static final class Link {
        final Tables tables;
        final Change change;
        /** Holds once the change is in the log. It is null unless the change is a numbered message. */
        final Precondition.@Nullable NumberReached committed;

        final long addedNanos;
        final CompletableFuture<Tables.Outcome> result = new CompletableFuture<>();
        Precondition.@Nullable NumberReached predecessor;
        Tables.@Nullable Outcome outcome;

        @Nullable
        Throwable failure;

        Link(Tables tables, Change change, long addedNanos) {
            this.tables = tables;
            this.change = change;
            this.committed = Precondition.NumberReached.after(change);
            this.addedNanos = addedNanos;
        }

        boolean holds(Precondition.@Nullable NumberReached condition) {
            return condition != null && condition.holdsFor(tables.get(condition.table(), condition.key()));
        }
    }

    private final Host host;
    private final Timers timers;
    private final Deque<Link> inFlight = new ArrayDeque<>(1);

    /** The commits that must be submitted again. They precede the waiting ones, and wait until none is in flight. */
    private final Deque<Link> failed = new ArrayDeque<>(0);

    private final Deque<Link> waiting = new ArrayDeque<>(0);

    /** The last message in flight. */
    private @Nullable Link lastMessage;

    private int pauses;

    CommitChain(Host host, Timers timers) {
        this.host = host;
        this.timers = timers;
    }

    /** Returns whether a change that is not a message may bypass the chain. */
    boolean isEmpty() {
        return inFlight.isEmpty() && failed.isEmpty() && waiting.isEmpty();
    }

    /** Commits a change behind the earlier ones. The result completes on the session's event loop. */
    CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        Link link = new Link(tables, change, timers.nanos());
        if (failed.isEmpty() && waiting.isEmpty() && pauses == 0) {
            submit(link);
        } else {
            waiting.add(link);
        }
        return link.result;
    }

    /** Called when a message has ended without a commit. The next node would take it for committed unless it finds its error. */
    void onSkipped() {
        pauses++;
        host.execute(() -> host.afterErrorsReplicated(this::endPause));
    }

    private void endPause() {
        pauses--;
        advance();
    }

    private void submit(Link link) {
        link.predecessor = lastMessage == null ? null : lastMessage.committed;
        link.outcome = null;
        link.failure = null;
        CompletionStage<Tables.Outcome> submitted = host.submit(
                link.tables, link.predecessor == null ? link.change : requiring(link.change, link.predecessor));
        inFlight.add(link);
        lastMessage = link.committed == null ? lastMessage : link;
        submitted.whenComplete((outcome, failure) -> host.execute(() -> {
            link.outcome = outcome;
            link.failure = failure;
            advance();
        }));
    }

    private static Change requiring(Change change, Precondition condition) {
        List<Precondition> all = Stream.concat(change.preconditions().stream(), Stream.of(condition))
                .toList();
        return change.withPreconditions(all);
    }

    private void advance() {
        while (!inFlight.isEmpty() && (inFlight.element().outcome != null || inFlight.element().failure != null)) {
            Link link = inFlight.remove();
            lastMessage = link.equals(lastMessage) ? null : lastMessage;
            finish(link);
        }
        while (inFlight.isEmpty() && !failed.isEmpty()) {
            waiting.addFirst(failed.removeLast());
        }
        while (failed.isEmpty() && !waiting.isEmpty() && pauses == 0) {
            Link next = waiting.remove();
            try {
                submit(next);
            } catch (IllegalArgumentException tooLarge) {
                next.result.completeExceptionally(tooLarge);
                onSkipped();
            }
        }
    }

    private void finish(Link link) {
        Tables.Outcome outcome = link.outcome;
        Throwable failure = link.failure;
        if (outcome != null && outcome.applied()) {
            link.result.complete(outcome);
        } else if (link.predecessor != null && !link.holds(link.predecessor)) {
            failed.add(link);
        } else if (link.holds(link.committed)) {
            // An earlier attempt or an earlier node has committed the message.
            link.result.complete(outcome == null ? new Tables.Outcome(false, null, 0) : outcome);
        } else if (failure != null && link.committed != null && isTransient(link, failure)) {
            failed.add(link);
            pauses++;
            timers.after(RETRY_DELAY, () -> host.execute(this::endPause));
        } else if (failure != null) {
            link.result.completeExceptionally(failure);
            onSkipped();
        } else {
            link.result.complete(outcome);
        }
    }

    private boolean isTransient(Link link, Throwable failure) {
        Throwable cause = FailureCauses.cause(failure);
        return cause instanceof ClusterUnavailableException
                && !(cause instanceof StateFullException)
                && host.mayRetry()
                && timers.nanos() - link.addedNanos < RETRY_TIMEOUT.toNanos();
    }
}

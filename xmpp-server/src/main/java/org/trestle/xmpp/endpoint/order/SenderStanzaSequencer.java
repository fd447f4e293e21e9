package org.trestle.xmpp.endpoint.order;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Keeps the stanzas of one sender in order (RFC 6120 10.1), although archived messages are delivered through the
 * replicated log and other stanzas directly; see {@link DeliveryPaths}. A stanza waits while an earlier one for the
 * same recipient is in flight on the other path, and all later stanzas then wait behind it. Consecutive stanzas on one
 * path never wait for each other.
 *
 * <p>Recipients are tracked only by a hash, so a collision can make a stanza wait unnecessarily. Confined to the
 * sender's event loop.
 */
public final class SenderStanzaSequencer {
    /**
     * A stanza that was sent this long ago is assumed to have reached the recipient's node, so later stanzas do not
     * wait for a confirmation. A node that lags by more than this time is about to lose its lease anyway.
     */
    private static final long ARRIVED_AFTER_NANOS = Duration.ofSeconds(3).toNanos();

    private static final long ALL_RECIPIENTS = -1;
    private static final int MAX_LOG_ACCOUNTS = 8;
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /** The endpoint whose stanzas are ordered. As an executor, it runs tasks on its event loop. */
    public interface Sender extends Executor {
        DeliveryPaths paths();

        boolean usesLog(Message message);

        /**
         * Returns whether {@code to} is the sender's own bare JID or domain. The sender's node answers requests to
         * these addresses itself.
         */
        boolean isServedLocally(Jid to);

        /** Handles a received stanza. Called once the stanza can no longer overtake an earlier one. */
        void handle(Stanza stanza);

        /**
         * Tells the endpoint that the stanza that it is receiving will be handled later, to preserve the order. The
         * endpoint must not acknowledge the stanza before {@code handled} completes, and must limit the number of such
         * waiting stanzas.
         *
         * @return the stanza's sequence number
         */
        int defer(Stanza stanza, CompletionStage<?> handled);

        long nanos();
    }

    /**
     * A received stanza whose handling was delayed to preserve the order. It also collects the commits that handling it
     * starts, which must finish before the stanza is acknowledged.
     */
    public static final class DeferredStanza {
        private final Stanza stanza;
        private final CompletableFuture<Void> handled = new CompletableFuture<>();
        private final List<CompletableFuture<?>> commits = new ArrayList<>(0);
        private int sequenceNumber;

        private DeferredStanza(Stanza stanza) {
            this.stanza = stanza;
        }

        public int sequenceNumber() {
            return sequenceNumber;
        }

        public void deferAckUntil(CompletionStage<?> written) {
            commits.add(written.toCompletableFuture());
        }
    }

    private final Sender sender;
    private @Nullable Queue<DeferredStanza> deferred;
    private @Nullable DeferredStanza current;

    private long logRecipients;
    /** The bare JIDs behind {@link #logRecipients}, or null if there are more than {@link #MAX_LOG_ACCOUNTS}. */
    private @Nullable List<Jid> logAccounts = List.of();

    private CompletableFuture<?> lastCommit = DONE;
    private long lastCommitNanos;
    private boolean sentThroughLog;

    private long directRecipients;
    private long lastDirectNanos;

    public SenderStanzaSequencer(Sender sender) {
        this.sender = sender;
    }

    /** Handles a stanza that has just been received, now or as soon as it cannot overtake an earlier one. */
    public void receive(Stanza stanza) {
        if (deferred != null) {
            defer(stanza, deferred);
            return;
        }
        CompletionStage<?> turn = awaitTurn(stanza);
        if (turn == null) {
            handle(stanza);
        } else {
            deferred = new ArrayDeque<>();
            defer(stanza, deferred);
            resumeAfter(turn);
        }
    }

    /** Returns the stanza being handled if it had to wait, and otherwise null. */
    public @Nullable DeferredStanza current() {
        return current;
    }

    /**
     * Records that the message being handled will reach its recipient through the replicated log, so that later direct
     * stanzas to that recipient wait for it.
     *
     * @param committed completes on the sender's event loop when this node has applied the message's log entry, or when
     *     the commit has failed
     */
    @SuppressWarnings("ReferenceEquality") // Futures are compared by reference: messages in one commit share a future.
    public void sentThroughLog(Jid to, CompletableFuture<?> committed) {
        sentThroughLog = true;
        logRecipients |= bitOf(to);
        rememberAccount(to.bare());
        if (committed != lastCommit) {
            lastCommit = committed;
            committed.whenComplete((done, failed) -> lastCommitNanos = sender.nanos());
        }
    }

    private void rememberAccount(Jid account) {
        if (lastCommit.isDone() && sender.nanos() - lastCommitNanos > ARRIVED_AFTER_NANOS) {
            logAccounts = List.of(account);
        } else if (logAccounts != null && !logAccounts.contains(account)) {
            List<Jid> more = new ArrayList<>(logAccounts);
            more.add(account);
            logAccounts = more.size() > MAX_LOG_ACCOUNTS ? null : more;
        }
    }

    /**
     * Runs {@code task} once no stanza of this sender is waiting, and the commits of its archived messages have
     * finished.
     */
    public void whenIdle(Runnable task) {
        CompletableFuture<?> last = deferred == null ? lastCommit : deferred.element().handled;
        if (deferred == null && last.isDone()) {
            task.run();
        } else {
            last.whenComplete((done, failed) -> sender.execute(() -> whenIdle(task)));
        }
    }

    private void defer(Stanza stanza, Queue<DeferredStanza> queue) {
        DeferredStanza waiting = new DeferredStanza(stanza);
        waiting.sequenceNumber = sender.defer(stanza, waiting.handled);
        queue.add(waiting);
    }

    private void handle(Stanza stanza) {
        sentThroughLog = false;
        sender.handle(stanza);
        Jid to = stanza.to();
        if (!sentThroughLog && to != null && !isForServer(stanza)) {
            directRecipients |= bitOf(to);
            lastDirectNanos = sender.nanos();
        }
    }

    /** Returns a stage that completes when the stanza may be handled, or null if it need not wait. */
    private @Nullable CompletionStage<?> awaitTurn(Stanza stanza) {
        if ((logRecipients | directRecipients) == 0) {
            return null;
        }
        if (isForServer(stanza)) {
            return lastCommit.isDone() ? null : lastCommit;
        }
        Jid to = stanza.to();
        long recipients = to == null ? ALL_RECIPIENTS : bitOf(to);
        if (((logRecipients | directRecipients) & recipients) == 0) {
            return null;
        }
        if (stanza instanceof Message message && sender.usesLog(message)) {
            return (directRecipients & recipients) == 0 ? null : awaitDirectPath();
        }
        return (logRecipients & recipients) == 0 ? null : awaitLogPath();
    }

    /** Returns whether this is an IQ that the sender's node answers itself. */
    private boolean isForServer(Stanza stanza) {
        Jid to = stanza.to();
        return stanza instanceof Iq && (to == null || sender.isServedLocally(to));
    }

    private @Nullable CompletionStage<?> awaitDirectPath() {
        directRecipients = 0;
        if (sender.nanos() - lastDirectNanos > ARRIVED_AFTER_NANOS) {
            return null;
        }
        CompletableFuture<Void> received = new CompletableFuture<>();
        sender.paths().afterDirectDeliveries(() -> received.complete(null));
        return received.isDone() ? null : received;
    }

    private @Nullable CompletionStage<?> awaitLogPath() {
        List<Jid> accounts = logAccounts;
        logRecipients = 0;
        logAccounts = List.of();
        if (lastCommit.isDone() && sender.nanos() - lastCommitNanos > ARRIVED_AFTER_NANOS) {
            return null;
        }
        CompletableFuture<?> queued =
                lastCommit.thenCompose(applied -> sender.paths().awaitLogDeliveries(accounts));
        return queued.isDone() ? null : queued;
    }

    private void resumeAfter(CompletionStage<?> turn) {
        turn.whenComplete((done, failed) -> sender.execute(this::resume));
    }

    /**
     * Handles the first deferred stanza, whose wait has just ended. Then continues with the following ones in order,
     * until one of them must wait because it could overtake an earlier stanza.
     */
    private void resume() {
        Queue<DeferredStanza> queue = deferred;
        while (queue != null) {
            DeferredStanza next = queue.element();
            current = next;
            try {
                handle(next.stanza);
            } finally {
                current = null;
                queue.remove();
                deferred = queue.isEmpty() ? null : queue;
                CompletableFuture.allOf(next.commits.toArray(CompletableFuture<?>[]::new))
                        .whenComplete((done, failed) -> next.handled.complete(null));
            }
            queue = deferred;
            CompletionStage<?> turn = queue == null ? null : awaitTurn(queue.element().stanza);
            if (turn != null) {
                resumeAfter(turn);
                return;
            }
        }
    }

    private static long bitOf(Jid to) {
        return 1L << (to.bare().hashCode() & (Long.SIZE - 1));
    }
}

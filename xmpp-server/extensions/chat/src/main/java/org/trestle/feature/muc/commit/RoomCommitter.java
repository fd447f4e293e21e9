package org.trestle.feature.muc.commit;

import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RoomLog;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.batch.CommitBatcher;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/**
 * Commits room changes to the {@link RoomLog}, and retries them after conflicts. The sender's {@code SenderStanzaSequencer} holds its next stanza back until a change has finished.
 * All methods are called on the sender's event loop.
 */
public final class RoomCommitter {
    private static final Logger LOG = LoggerFactory.getLogger(RoomCommitter.class);

    /** Computes a change from the current state of the room. Returns null if nothing changes. */
    public interface Decision {
        @Nullable
        Change decide() throws RoomException;
    }

    private static final CompletionStage<Void> NOTHING = CompletableFuture.completedFuture(null);

    private final RoomStore store;
    private final RoomLog log;
    private final StanzaRouter router;
    private final CommitBatcher batcher;
    private final QuotaCheckingRoomWriter writer;
    private final RoomBacklogLimiter backlog;
    private final LargeStanzaRateLimiter rate;
    private final ComponentPresencePacer pacer;

    public RoomCommitter(
            RoomStore store,
            RoomLog log,
            StanzaRouter router,
            CommitBatcher batcher,
            QuotaCheckingRoomWriter writer,
            RoomBacklogLimiter backlog,
            LargeStanzaRateLimiter rate,
            ComponentPresencePacer pacer) {
        this.store = store;
        this.pacer = pacer;
        this.rate = rate;
        this.writer = writer;
        this.backlog = backlog;
        this.log = log;
        this.router = router;
        this.batcher = batcher;
    }

    /** Throws if the stanza exceeds its sender's rate, or does not fit into this node's backlog of room requests. */
    public void admit(Stanza stanza, ConnectedPeer sender) throws RoomException {
        rate.admit(stanza, sender);
        backlog.admit(stanza, sender);
    }

    /** Commits a change. {@code done} runs when it has been applied. The result completes on the sender's event loop, after
     * {@code done} has run or the request was refused. */
    public CompletionStage<Void> change(Stanza stanza, ConnectedPeer sender, Decision decision, Runnable done) {
        Request request = new Request(stanza, sender, decision, false, done);
        backlog.track(stanza, sender, request.completed);
        pacer.run(stanza, sender, () -> request.attempt(false));
        return request.completed;
    }

    /** Like {@link #change}, for a request to join a room. The join also waits until {@code joins} lets it start. */
    public void join(Stanza stanza, ConnectedPeer sender, BareJid room, JoinScheduler joins, Decision decision) {
        Request request = new Request(stanza, sender, decision, false, () -> {});
        backlog.track(stanza, sender, request.completed);
        pacer.run(
                stanza,
                sender,
                () -> joins.schedule(
                        room,
                        stanza,
                        sender,
                        request.completed,
                        () -> request.attempt(false),
                        refused -> refuse(stanza, sender, refused)));
    }

    /**
     * Like {@link #change}, for a change that affects other users. {@code done} runs when every reachable node has applied the
     * change. After a change of roles or affiliations, a service's next stanza waits only until this node has, so that the slowest
     * node does not limit the rate of such changes.
     */
    public CompletionStage<Void> changeForAll(
            Stanza stanza, ConnectedPeer sender, LiveRoom live, Decision decision, Runnable done) {
        Request request = new Request(stanza, sender, decision, true, done);
        boolean isPipelined = sender.priority() == Priority.RESERVED
                && stanza instanceof Iq
                && stanza.content().hasChild("query", MucElements.ADMIN);
        backlog.track(stanza, sender, isPipelined ? request.decided : request.completed);
        if (isPipelined) {
            sender.deferOnlyAckUntil(request.completed);
        }
        request.attempt(false);
        return request.completed;
    }

    /** One request for a change. Its stages complete on the sender's event loop. */
    private final class Request {
        /** Completes when this node has applied the change, or has refused it. */
        final CompletableFuture<Void> decided = new CompletableFuture<>();

        /** Completes when the request has also been answered. */
        final CompletableFuture<Void> completed = new CompletableFuture<>();

        private final Stanza stanza;
        private final ConnectedPeer sender;
        private final Decision decision;
        private final boolean isForAll;
        private final boolean mayBeResent;
        private final Runnable done;

        Request(Stanza stanza, ConnectedPeer sender, Decision decision, boolean isForAll, Runnable done) {
            this.stanza = stanza;
            this.sender = sender;
            this.decision = decision;
            this.isForAll = isForAll;
            this.done = done;
            this.mayBeResent = sender.mayBeResending();
        }

        /**
         * Waits until this node has applied all committed changes, and then attempts the change. The sender may be relying
         * on a change that so far only another node has applied, such as the creation of the room.
         */
        void catchUpAndAttempt() {
            log.catchUp().whenComplete((caughtUp, failed) -> sender.runLater(() -> attempt(true)));
        }

        /** @param caughtUp whether this node has caught up with the log since the request arrived */
        void attempt(boolean caughtUp) {
            OptimisticUpdate.retry(
                            number -> attemptOnce(new ReadSet(number), caughtUp || number > 1),
                            conflict -> conflict,
                            () -> new RoomException(
                                    Condition.RESOURCE_CONSTRAINT,
                                    "too many concurrent changes to this room; try again"))
                    .whenComplete((finished, failed) -> {
                        if (failed != null) {
                            fail(failed);
                        }
                    });
        }

        /** Completes with true after a conflict. A decision that commits nothing has no preconditions to check. */
        private CompletionStage<Boolean> attemptOnce(ReadSet reads, boolean caughtUp) {
            CompletionStage<Tables.Outcome> written;
            batcher.flush(sender.loop());
            try {
                written = write(
                        stanza, sender, () -> reads.decide(decision::decide), change -> log.append(change, sender));
            } catch (RoomException refused) {
                if (caughtUp) {
                    return CompletableFuture.failedFuture(refused);
                }
                catchUpAndAttempt();
                return CompletableFuture.completedFuture(false);
            }
            if (written == null) {
                if (isForAll && !caughtUp) {
                    catchUpAndAttempt();
                } else {
                    succeed();
                }
                return CompletableFuture.completedFuture(false);
            }
            return written.whenCompleteAsync(
                            (outcome, failed) -> {
                                if (failed == null && outcome.applied()) {
                                    succeed();
                                }
                            },
                            sender::runLater)
                    .thenApply(outcome -> !outcome.applied());
        }

        private void succeed() {
            if (isForAll) {
                log.awaitAppliedEverywhere().whenComplete((applied, failed) -> sender.runLater(this::answer));
            } else {
                answer();
            }
            decided.complete(null);
        }

        private void answer() {
            done.run();
            completed.complete(null);
        }

        private void fail(Throwable failure) {
            Throwable cause = FailureCauses.cause(failure);
            if (cause instanceof RuntimeException) {
                LOG.error("a room change failed: internal error", cause);
            }
            RoomException error = cause instanceof RoomException refused
                    ? refused
                    : new RoomException(
                            CommitFailureStanzaErrors.error(failure, "the cluster did not answer; try again"));
            refuse(stanza, sender, qualified(error, mayBeResent));
            decided.complete(null);
            completed.complete(null);
        }
    }

    /** Computes and submits the change. Returns null if nothing changes. */
    private @Nullable CompletionStage<Tables.Outcome> write(
            Stanza stanza,
            ConnectedPeer sender,
            Decision decision,
            Function<Change, CompletionStage<Tables.Outcome>> submit)
            throws RoomException {
        try {
            Change change = decision.decide();
            return change == null
                    ? null
                    : writer.admit(change, sender.priority(), store.sessionOf(stanza, sender), submit);
        } catch (IllegalArgumentException | UncheckedIOException tooLong) {
            throw tooLong();
        }
    }

    private static RoomException tooLong() {
        return new RoomException(Condition.POLICY_VIOLATION, "this stanza is too large for a room");
    }

    /** Commits a message in one batch with the other messages that arrive at about the same time. */
    private CompletionStage<Tables.Outcome> commit(Change change, ConnectedPeer sender, boolean largeRoom) {
        return batcher.add(sender.loop(), largeRoom ? CommitBatcher.Kind.LARGE_ROOM : CommitBatcher.Kind.ROOM, () -> {
            try {
                return log.append(change, sender);
            } catch (IllegalArgumentException | UncheckedIOException tooLong) {
                return CompletableFuture.failedFuture(tooLong());
            }
        });
    }

    /**
     * Commits a groupchat message. It does not wait for the sender's previous message, so a retry would change their order.
     * It therefore has no preconditions, and each node checks the sender's voice when it applies the message.
     */
    public CompletionStage<?> commitMessage(
            Stanza stanza, ConnectedPeer sender, StreamPosition position, boolean largeRoom, Decision decision) {
        CompletionStage<?> committed = submitMessage(stanza, sender, position, largeRoom, decision);
        backlog.track(stanza, sender, committed);
        return committed;
    }

    private CompletionStage<?> submitMessage(
            Stanza stanza, ConnectedPeer sender, StreamPosition position, boolean largeRoom, Decision decision) {
        CompletionStage<Tables.Outcome> written;
        try {
            written = write(stanza, sender, decision, change -> commit(change, sender, largeRoom));
        } catch (RoomException refused) {
            refuseAt(position, stanza, sender, refused);
            return NOTHING;
        }
        if (written == null) {
            return NOTHING;
        }

        written.whenComplete((outcome, failed) -> {
            if (failed != null) {
                sender.onLoop(() -> onMessageFailed(stanza, sender, position, failed));
            }
        });
        return written;
    }

    private void onMessageFailed(Stanza stanza, ConnectedPeer sender, StreamPosition position, Throwable failure) {
        RoomException error = failure instanceof RoomException refused
                ? refused
                : new RoomException(CommitFailureStanzaErrors.error(failure, "the cluster did not answer; try again"));
        if (!sender.willResend()) {
            router.refuse(
                    stanza,
                    qualified(error, position.mayBeResent()).error(),
                    position.sequenceId(),
                    position.sequenceNumber());
        }
    }

    private static RoomException qualified(RoomException refused, boolean mayBeResent) {
        return mayBeResent ? new RoomException(refused.error().withUnknownOutcome()) : refused;
    }

    /** Refuses the stanza that is being handled. A client's error has its number, so that a resent copy has no effect. */
    public void refuseCurrent(Stanza stanza, ConnectedPeer sender, RoomException refused) {
        refuseAt(positionOf(sender), stanza, sender, refused);
    }

    /** Returns the numbers of the stanza that is being handled. */
    public static StreamPosition positionOf(ConnectedPeer sender) {
        return new StreamPosition(sender.sequenceId(), sender.sequenceNumber(), sender.mayBeResending());
    }

    private void refuseAt(StreamPosition position, Stanza stanza, ConnectedPeer sender, RoomException refused) {
        RoomException error = qualified(refused, position.mayBeResent());
        if (sender instanceof UserSession
                && sender.isResumable()
                && !sender.willResend()
                && !(stanza instanceof Presence)) {
            router.refuse(stanza, error.error(), position.sequenceId(), position.sequenceNumber());
        } else {
            refuse(stanza, sender, error);
        }
    }

    public void refuse(Stanza stanza, ConnectedPeer sender, RoomException refused) {
        Stanza error = sender.willResend() ? null : refused.errorReply(stanza);
        if (error != null && !sender.deliver(error, null)) {
            router.route(error, null);
        }
    }
}

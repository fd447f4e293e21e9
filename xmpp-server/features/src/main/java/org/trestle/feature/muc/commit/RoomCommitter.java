package org.trestle.feature.muc.commit;

import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RoomLog;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.batch.CommitBatcher;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;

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

    private final RoomLog log;
    private final StanzaRouter router;
    private final CommitBatcher batcher;
    private final QuotaCheckingRoomWriter writer;
    private final RoomBacklogLimiter backlog;
    private final LargeStanzaRateLimiter rate;

    public RoomCommitter(
            RoomLog log,
            StanzaRouter router,
            CommitBatcher batcher,
            QuotaCheckingRoomWriter writer,
            RoomBacklogLimiter backlog,
            LargeStanzaRateLimiter rate) {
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
        return start(stanza, sender, decision, done, this::attemptNow);
    }

    /** Like {@link #change}, for a request to join a room. The join also waits until {@code joins} lets it start. */
    public void join(Stanza stanza, ConnectedPeer sender, BareJid room, JoinScheduler joins, Decision decision) {
        start(
                stanza,
                sender,
                decision,
                () -> {},
                (arrived, by, enters, entered, completed) -> joins.schedule(
                        room,
                        arrived,
                        by,
                        completed,
                        () -> attemptNow(arrived, by, enters, entered, completed),
                        refused -> refuse(arrived, by, refused)));
    }

    /**
     * Like {@link #change}, for a change that affects other users. This node first catches up with the log, so that the
     * change takes into account occupants who have just joined through other nodes. {@code done} runs when every
     * reachable node has applied the change.
     */
    public CompletionStage<Void> changeForAll(
            Stanza stanza, ConnectedPeer sender, LiveRoom live, Decision decision, Runnable done) {
        // A locked room admits only its owners, so there is nobody to wait for.
        FirstAttempt first = live.isLocked() ? this::attemptNow : this::catchUp;
        return start(
                stanza,
                sender,
                decision,
                done,
                (request, by, change, finish, completed) -> first.run(
                        request,
                        by,
                        change,
                        () -> log.awaitAppliedEverywhere().whenComplete((applied, failed) -> by.runLater(finish)),
                        completed));
    }

    /** A callback that makes the first attempt to compute and commit a change of a room. */
    private interface FirstAttempt {
        void run(
                Stanza stanza,
                ConnectedPeer sender,
                Decision decision,
                Runnable done,
                CompletableFuture<Void> completed);
    }

    private CompletionStage<Void> start(
            Stanza stanza, ConnectedPeer sender, Decision decision, Runnable done, FirstAttempt submit) {
        CompletableFuture<Void> completed = new CompletableFuture<>();
        backlog.track(stanza, sender, completed);
        Runnable thenComplete = () -> {
            done.run();
            completed.complete(null);
        };
        submit.run(stanza, sender, decision, thenComplete, completed);
        return completed;
    }

    private void attemptNow(
            Stanza stanza, ConnectedPeer sender, Decision decision, Runnable done, CompletableFuture<Void> completed) {
        attempt(stanza, sender, decision, done, completed, false);
    }

    /**
     * Waits until this node has applied all committed changes, and then attempts the change. The sender may be relying
     * on a change that so far only another node has applied, such as the creation of the room.
     */
    private void catchUp(
            Stanza stanza, ConnectedPeer sender, Decision decision, Runnable done, CompletableFuture<Void> completed) {
        log.catchUp()
                .whenComplete((caughtUp, failed) ->
                        sender.runLater(() -> attempt(stanza, sender, decision, done, completed, true)));
    }

    /** @param caughtUp whether this node has caught up with the log since the request arrived */
    private void attempt(
            Stanza stanza,
            ConnectedPeer sender,
            Decision decision,
            Runnable done,
            CompletableFuture<Void> completed,
            boolean caughtUp) {
        OptimisticUpdate.retry(
                        number -> attemptOnce(
                                stanza, sender, decision, new ReadSet(number), done, completed, caughtUp || number > 1),
                        conflict -> conflict,
                        () -> new RoomException(
                                Condition.RESOURCE_CONSTRAINT, "too many concurrent changes to this room; try again"))
                .whenComplete((finished, failed) -> {
                    if (failed != null) {
                        Throwable cause = FailureCauses.cause(failed);
                        if (cause instanceof RuntimeException) {
                            LOG.error("a room change failed: internal error", cause);
                        }
                        refuse(
                                stanza,
                                sender,
                                cause instanceof RoomException refused
                                        ? refused
                                        : new RoomException(CommitFailureStanzaErrors.error(
                                                failed, "the cluster did not answer; try again")));
                        completed.complete(null);
                    }
                });
    }

    /** Completes on the sender's event loop, with true after a conflict. */
    private CompletionStage<Boolean> attemptOnce(
            Stanza stanza,
            ConnectedPeer sender,
            Decision decision,
            ReadSet reads,
            Runnable done,
            CompletableFuture<Void> completed,
            boolean caughtUp) {
        CompletionStage<Tables.Outcome> written;
        batcher.flush(sender.loop());
        try {
            written = write(sender, () -> reads.decide(decision::decide), change -> log.append(change, sender));
        } catch (RoomException refused) {
            if (caughtUp) {
                return CompletableFuture.failedFuture(refused);
            }
            catchUp(stanza, sender, decision, done, completed);
            return CompletableFuture.completedFuture(false);
        }
        if (written == null) {
            done.run();
            return CompletableFuture.completedFuture(false);
        }
        return written.whenCompleteAsync(
                        (outcome, failed) -> {
                            if (failed == null && outcome.applied()) {
                                done.run();
                            }
                        },
                        sender::runLater)
                .thenApply(outcome -> !outcome.applied());
    }

    /** Computes and submits the change. Returns null if nothing changes. */
    private @Nullable CompletionStage<Tables.Outcome> write(
            ConnectedPeer sender, Decision decision, Function<Change, CompletionStage<Tables.Outcome>> submit)
            throws RoomException {
        try {
            Change change = decision.decide();
            return change == null ? null : writer.admit(change, sender.priority(), sender.sessionId(), submit);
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
    public CompletionStage<?> commitMessage(Stanza stanza, ConnectedPeer sender, boolean largeRoom, Decision decision) {
        CompletionStage<?> committed = submitMessage(stanza, sender, largeRoom, decision);
        backlog.track(stanza, sender, committed);
        return committed;
    }

    private CompletionStage<?> submitMessage(
            Stanza stanza, ConnectedPeer sender, boolean largeRoom, Decision decision) {
        CompletionStage<Tables.Outcome> written;
        try {
            written = write(sender, decision, change -> commit(change, sender, largeRoom));
        } catch (RoomException refused) {
            refuse(stanza, sender, refused);
            return NOTHING;
        }
        if (written == null) {
            return NOTHING;
        }

        String sequenceId = sender.sequenceId();
        int number = sender.sequenceNumber();
        written.whenComplete((outcome, failed) -> {
            if (failed != null) {
                RoomException error = failed instanceof RoomException refused
                        ? refused
                        : new RoomException(
                                CommitFailureStanzaErrors.error(failed, "the cluster did not answer; try again"));
                sender.onLoop(() -> {
                    if (!sender.willResend()) {
                        router.refuse(stanza, error.error(), sequenceId, number);
                    }
                });
            }
        });
        return written;
    }

    public void refuse(Stanza stanza, ConnectedPeer sender, RoomException refused) {
        Stanza error = sender.willResend() ? null : refused.errorReply(stanza);
        if (error != null && !sender.deliver(error, null)) {
            router.route(error, null);
        }
    }
}

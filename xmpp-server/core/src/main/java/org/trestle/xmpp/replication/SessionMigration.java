package org.trestle.xmpp.replication;

import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.CommandInFlightException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionLifecycle;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.sm.DisconnectedPlaceholderStream;
import org.trestle.xmpp.sm.RemoteResumption;
import org.trestle.xmpp.sm.ResumableStream;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/**
 * Moves sessions from other nodes to this one, either because the client resumes here or because this node adopts a
 * detached session. One log entry moves the session in the directory, and this node then fetches the state from the
 * node that last had it.
 *
 * <p>The entry is committed once the standby of a running node has the session's snapshot. If the previous node is running, this one waits 150
 * ms for the stanzas that it forwards. If it fails, this one waits until the other nodes have resent theirs. After a failure, that wait
 * applies only if a session has left a running node in the last 25 s. If this node fails during the move, its standby fetches the state from
 * the previous node again.
 */
final class SessionMigration implements RemoteResumption {
    private static final Logger LOG = LoggerFactory.getLogger(SessionMigration.class);

    private static final String ADOPTABLE_SUBJECT = "session-adoptable";

    /** How long a resuming client waits for its previous node to answer or be declared lost. */
    private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(8);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration QUERY_INTERVAL = Duration.ofMillis(250);

    /**
     * How long the restoration of a migrated session is delayed while its previous node is still running. Other nodes
     * may have sent stanzas to that node before they learned of the move. The delay lets these stanzas be forwarded
     * here and sorted into order. It also applies after a failover if a sender has recently moved, because that sender's
     * previous node may have kept its earlier stanzas.
     */
    private static final int IN_FLIGHT_GRACE_MILLIS = 150;

    /**
     * A session whose migration to this node is in progress.
     *
     * @param arrived completes with its directory entry when this node has applied a move of the session to itself. It is
     *     cancelled if the attempt gives up first.
     */
    private record IncomingSession(
            ClientSession session, CompletableFuture<Binding> arrived, CompletableFuture<SessionReplica> replica) {}

    private final Sessions sessions;
    private final Cluster cluster;
    private final Endpoints endpoints;
    private final SessionReplicator replicator;
    private final Timers timers;
    private final TransferFallback fallback;
    private final MoveBatcher batches;
    private final Map<String, IncomingSession> incoming = new ConcurrentHashMap<>();

    /** The number of each session's moves to this node that have timed out, and may still take effect. */
    private final Map<String, Integer> timedOutMoves = new ConcurrentHashMap<>();

    /**
     * @param isAdoptable whether other nodes may adopt a session that waits on this one
     * @param isStorm whether a reconnect storm is in progress
     */
    SessionMigration(
            Sessions sessions,
            Cluster cluster,
            Endpoints endpoints,
            SessionReplicator replicator,
            Predicate<String> isAdoptable,
            BooleanSupplier isStorm) {
        this.sessions = sessions;
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.replicator = replicator;
        this.timers = sessions.context().timers();
        this.fallback = new TransferFallback(cluster, replicator, timers);
        this.batches = new MoveBatcher(timers, isStorm, cluster.tables()::batch);
        cluster.rpc()
                .register(
                        ADOPTABLE_SUBJECT,
                        session -> CompletableFuture.completedFuture(
                                new byte[isAdoptable.test(new String(session, StandardCharsets.UTF_8)) ? 1 : 0]));
    }

    void nodeLost() {
        fallback.nodeLost();
    }

    /** Fetches the state before a move again, because the session's new node has failed before it had replicated it. */
    CompletionStage<SessionReplica> fetchAgain(SessionMove move) {
        return fallback.fetch(move, false);
    }

    @Override
    public boolean isIncoming(String session) {
        return incoming.containsKey(session);
    }

    /** Returns whether any session is moving here, including those whose move this node has not applied yet. */
    boolean hasIncoming() {
        return !incoming.isEmpty();
    }

    /** Runs {@code task} after a short delay, for retries. */
    private <T> CompletionStage<T> retryShortly(Supplier<? extends CompletionStage<T>> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        timers.after(
                POLL_INTERVAL,
                () -> task.get().whenComplete((value, failed) -> {
                    if (failed == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(failed);
                    }
                }));
        return result;
    }

    @Override
    public CompletionStage<ResumeResult> resume(XmppStream stream, Binding knownBinding, int acknowledged) {
        Supplier<CompletionStage<Optional<Binding>>> move =
                () -> moveHere(stream, knownBinding, timers.nanos() + LOCATE_TIMEOUT.toNanos());
        // Other users depend on a service, so its move is never delayed.
        boolean mayWait =
                knownBinding.waiting() && sessions.priorityOf(jid(knownBinding).bareJid()) != Priority.RESERVED;
        return migrate(
                stream,
                knownBinding,
                acknowledged,
                mayWait ? () -> batches.awaitBatch().thenCompose(due -> move.get()) : move);
    }

    /**
     * Moves the session here, and retries from its new location if another node moved it first. Fails if the client's
     * stream has ended meanwhile, because the client may already have resumed on another node.
     */
    private CompletionStage<Optional<Binding>> moveHere(XmppStream stream, Binding knownBinding, long deadlineNanos) {
        return locate(knownBinding, deadlineNanos).thenCompose(from -> {
            if (from.isEmpty()) {
                return CompletableFuture.completedFuture(from);
            }
            if (stream.hasEnded()) {
                return CompletableFuture.failedFuture(
                        new IllegalStateException("the resuming client has disconnected"));
            }
            return submitMove(from.get())
                    .thenCompose(moved -> moved.isEmpty() && isAtAnotherNode(knownBinding)
                            ? retryShortly(() -> moveHere(stream, knownBinding, deadlineNanos))
                            : CompletableFuture.completedFuture(moved));
        });
    }

    /**
     * Commits a move. Only from now on can other nodes know of it, and send the session's stanzas here. A stanza that arrives
     * earlier belongs to the session's current node, and would be overtaken if it were buffered here.
     */
    private CompletionStage<Optional<Binding>> submitMove(Binding from) {
        endpoints.setExpected(from.session(), true);
        CompletionStage<Optional<Binding>> moved = cluster.directory().move(from);
        // Stanzas that arrive before this node has applied the move are buffered, and no standby has them. A timeout
        // does not change that.
        cluster.bus()
                .keepAtSendersUntil(moved.handle((binding, failure) -> outcomeAfter(failure))
                        .thenCompose(outcome -> outcome));
        return moved;
    }

    private static CompletionStage<?> outcomeAfter(@Nullable Throwable failure) {
        return failure != null && FailureCauses.cause(failure) instanceof CommandInFlightException inFlight
                ? inFlight.result()
                : CompletableFuture.completedFuture(null);
    }

    private boolean isAtAnotherNode(Binding knownBinding) {
        Binding now = cluster.directory().binding(knownBinding.account(), knownBinding.resource());
        return now != null
                && now.session().equals(knownBinding.session())
                && (now.waiting() || !now.node().equals(cluster.self()));
    }

    /**
     * Asks the node of a waiting session whether it has that session's state. The senders forget their archived messages at a move, so a
     * session without a state must end where it waits. The result is true without an answer.
     */
    CompletionStage<Boolean> isAdoptable(Binding session) {
        return session.waiting()
                ? cluster.rpc()
                        .call(
                                session.node(),
                                ADOPTABLE_SUBJECT,
                                session.session().getBytes(StandardCharsets.UTF_8))
                        .handle((answer, failure) -> failure != null || answer.length > 0)
                : CompletableFuture.completedFuture(true);
    }

    /**
     * Moves a session to this node without a client connection, if its directory entry still matches {@code from}. The
     * session then waits here for its client to resume.
     */
    CompletionStage<ResumeResult> adopt(Binding from, EventLoop loop) {
        return migrate(new DisconnectedPlaceholderStream(loop), from, null, () -> submitMove(from));
    }

    private CompletionStage<ResumeResult> migrate(
            XmppStream stream,
            Binding knownBinding,
            @Nullable Integer acknowledged,
            Supplier<CompletionStage<Optional<Binding>>> move) {
        ClientSession session =
                sessions.create(knownBinding.session(), jid(knownBinding), stream, SessionLifecycle.Phase.RESTORING);
        IncomingSession now = new IncomingSession(session, new CompletableFuture<>(), new CompletableFuture<>());
        if (incoming.putIfAbsent(session.id(), now) != null) {
            return CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }

        CompletableFuture<ResumeResult> result = new CompletableFuture<>();
        // The move of an earlier attempt that had timed out may take effect first, and make this one fail.
        CompletionStage<Optional<Binding>> requested = move.get();
        requested
                .handle((moved, failed) -> failed == null && moved.isPresent())
                .thenCompose(hasMoved ->
                        hasMoved || now.arrived.cancel(false) ? requested : now.arrived.thenApply(Optional::of))
                .thenCompose(moved -> moved.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : now.replica.thenApply(replica -> (Supplier<CompletionStage<ResumeResult>>)
                                () -> restore(session, replica, moved.get(), acknowledged)))
                // Queued behind the registration on the loop. Otherwise a change of standby could miss the session.
                .whenComplete((restore, failed) -> session.runLater(() -> {
                    incoming.remove(session.id(), now);
                    stopExpecting(knownBinding, failed);
                    // A recipient may have paused the session meanwhile, and its release would miss a detached stream.
                    session.stream().reading(true);
                    CompletionStage<ResumeResult> outcome = restore == null
                            ? CompletableFuture.completedFuture(failed(session, failed))
                            : restore.get();
                    sessions.sessionContext().failover().releaseBuffered(knownBinding);
                    outcome.thenAccept(result::complete);
                }));
        return result;
    }

    /** A move that has timed out may still take effect, and other nodes then send its stanzas here before this one knows. */
    private void stopExpecting(Binding binding, @Nullable Throwable failure) {
        if (failure != null && FailureCauses.cause(failure) instanceof CommandInFlightException inFlight) {
            timedOutMoves.merge(binding.session(), 1, Integer::sum);
            inFlight.result().whenComplete((result, failed) -> {
                Integer others = timedOutMoves.computeIfPresent(
                        binding.session(), (session, count) -> count > 1 ? count - 1 : null);
                if (others == null && !isIncoming(binding.session())) {
                    endpoints.setExpected(binding.session(), false);
                    sessions.sessionContext().failover().releaseBuffered(binding);
                }
            });
        } else if (!timedOutMoves.containsKey(binding.session())) {
            endpoints.setExpected(binding.session(), false);
        }
    }

    private CompletionStage<ResumeResult> restore(
            ClientSession session, SessionReplica replica, Binding binding, @Nullable Integer acknowledged) {
        // The previous node may have presumed that stanzas have arrived. The session does not end, because the count
        // may also be that of an attempt which the client has abandoned.
        boolean lacksStanzas = acknowledged != null && acknowledged - replica.acknowledged() < 0;
        XmppStream stream = session.stream();
        ResumableStream management = ResumableStream.of(session);
        // A connector has no journal, because it resends everything. Any other client waits until this node has
        // replayed its stanzas.
        boolean waits = acknowledged != null && !lacksStanzas && replica.journal() != null;
        if (waits || lacksStanzas) {
            session.principal(); // It is computed once, and an anonymous user's depends on the stream's address.
            session.attachStream(new DisconnectedPlaceholderStream(session.loop(), stream.isPasswordLogin()));
        }
        if (waits) {
            management.expectResumption(stream);
        }
        // If the session has moved on, the later messages in the log are those of its next node.
        if (!isJournalComplete(session, replica) && !session.isSuperseded()) {
            LOG.info(
                    "session={} ended: its previous node had continued without a standby, and then failed",
                    session.address().bareJid());
            session.closed();
        }
        SessionReplicaConverter.restore(
                session, replica, binding, lacksStanzas ? null : acknowledged, !waits, sessions.sessionContext());
        if (waits && acknowledged != null) {
            return management.resume(stream, acknowledged);
        }
        if (session.isSuperseded()) {
            session.lifecycle().dropConnection();
            // This node was fenced while the session was moving here. Keep the session, and let the client retry.
            return CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }
        if (lacksStanzas) {
            sessions.context().meters().resumptionRefused();
            return CompletableFuture.completedFuture(new ResumeResult.Failed(
                    StanzaError.Condition.ITEM_NOT_FOUND, session.management().handled()));
        }
        sessions.context().meters().resumed();
        return CompletableFuture.completedFuture(
                new ResumeResult.Resumed(session, session.management().handled()));
    }

    /** The log rejects the previous node's commits since the move, so its last message there is final. */
    private boolean isJournalComplete(ClientSession session, SessionReplica replica) {
        ReplayJournal journal = replica.journal();
        return journal == null
                || journal.reconcileWithLog(
                        replica.handled(),
                        ArchiveDeduplicationTable.lastNumberOf(cluster.tables(), session.address(), session.id()));
    }

    private ResumeResult failed(ClientSession session, @Nullable Throwable failure) {
        sessions.context().meters().resumptionRefused();
        if (endpoints.get(session.id()) != session) {
            return failure == null ? notFound() : new ResumeResult.NotNow();
        }
        LOG.info(
                "session={} ended: its previous node did not hand over its state: {}",
                session.address().bareJid(),
                String.valueOf(failure));
        session.closed();
        return notFound();
    }

    static FullJid jid(Binding binding) {
        return BareJid.of(binding.account()).withResource(binding.resource());
    }

    private static ResumeResult notFound() {
        return new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, null);
    }

    /**
     * Waits until the session can be moved to this node, because its current node was lost or has confirmed that it can
     * hand the session over. The result is the session's directory entry at that moment, or empty if the session has
     * ended. Fails if the current node does not answer in time.
     */
    private CompletionStage<Optional<Binding>> locate(Binding knownBinding, long deadlineNanos) {
        CompletableFuture<Optional<Binding>> location = new CompletableFuture<>();
        AtomicBoolean denied = new AtomicBoolean();
        pollDirectory(knownBinding, deadlineNanos, location, denied);
        queryHostNode(knownBinding, location, denied);
        return location;
    }

    /**
     * Polls the session's node until it confirms that it has the session. A negative answer is not final, because the
     * session may still be moving to that node, or may just have been reassigned to that node's standby.
     */
    private void queryHostNode(
            Binding knownBinding, CompletableFuture<Optional<Binding>> location, AtomicBoolean denied) {
        Binding now = cluster.directory().binding(knownBinding.account(), knownBinding.resource());
        if (now != null && !location.isDone()) {
            replicator.hostsSession(now.node(), knownBinding.session()).whenComplete((isHosted, failed) -> {
                if (Boolean.TRUE.equals(isHosted)) {
                    location.complete(Optional.of(now));
                } else {
                    denied.set(failed == null);
                    timers.after(QUERY_INTERVAL, () -> queryHostNode(knownBinding, location, denied));
                }
            });
        }
    }

    private void pollDirectory(
            Binding knownBinding,
            long deadlineNanos,
            CompletableFuture<Optional<Binding>> location,
            AtomicBoolean denied) {
        Binding now = cluster.directory().binding(knownBinding.account(), knownBinding.resource());
        if (now == null || !now.session().equals(knownBinding.session())) {
            location.complete(Optional.empty());
        } else if (now.waiting()) {
            location.complete(Optional.of(now));
        } else if (timers.nanos() - deadlineNanos >= 0) {
            // A denial counts only if this node's directory is current, because the session may have left that node.
            CompletionStage<Boolean> hasEnded = denied.get() && !location.isDone()
                    ? cluster.tables().barrier().handle((applied, failure) -> failure == null && isUnchanged(now))
                    : CompletableFuture.completedFuture(false);
            hasEnded.thenAccept(ended -> {
                if (ended) {
                    location.complete(Optional.empty());
                } else {
                    // The session may still exist, so the client must keep its resumption ID and retry.
                    location.completeExceptionally(
                            new ClusterUnavailableException("the session's node does not answer"));
                }
            });
        } else if (!location.isDone()) {
            timers.after(POLL_INTERVAL, () -> pollDirectory(knownBinding, deadlineNanos, location, denied));
        }
    }

    private boolean isUnchanged(Binding seen) {
        Binding now = cluster.directory().binding(seen.account(), seen.resource());
        return now == null || (now.node().equals(seen.node()) && !now.waiting());
    }

    /**
     * Registers a session that a Raft log entry has moved to this node, and fetches its state from the previous node.
     *
     * @param isReplay whether this node is replaying old log entries at startup
     * @param haveSendersMoved whether one sender's stanzas for the session may be buffered on two nodes
     */
    void movedHere(Binding before, Binding after, SessionMove move, boolean isReplay, boolean haveSendersMoved) {
        IncomingSession awaited = claim(after);
        if (awaited == null && !isReplay && cluster.bus().loop() instanceof EventLoop loop) {
            // This node requested the move, but stopped waiting for it: the request timed out before its log entry was
            // committed. This node may even be fenced by now. Restore the session without a connection, so that the
            // client can retry its resumption.
            migrate(
                    new DisconnectedPlaceholderStream(loop),
                    after,
                    null,
                    () -> CompletableFuture.completedFuture(Optional.of(after)));
        }
        IncomingSession now = awaited == null ? claim(after) : awaited;
        if (now != null) {
            boolean isRecovered = endpoints.get(after.session()) != null;
            ReplicaWriter.of(now.session).arrived(move.index());

            sessions.register(now.session);
            sessions.sessionContext().failover().releaseBuffered(after);
            fallback.fetch(move, before.waiting()).whenComplete((replica, failed) -> {
                if (failed != null) {
                    now.replica.completeExceptionally(failed);
                } else if (!before.waiting() && replicator.store().lost().isLostAfter(move.from(), move.index())) {
                    fallback.awaitResends(move.from()).thenRun(() -> restoreAfterGrace(now, replica));
                } else if (before.waiting() && !isRecovered && !haveSendersMoved) {
                    now.replica.complete(replica);
                } else {
                    restoreAfterGrace(now, replica);
                }
            });
        }
    }

    /** Returns the attempt that restores a session which has arrived, or null if there is none or it has just given up. */
    private @Nullable IncomingSession claim(Binding arrived) {
        IncomingSession attempt = incoming.get(arrived.session());
        if (attempt != null && !attempt.arrived.complete(arrived) && attempt.arrived.isCancelled()) {
            incoming.remove(arrived.session(), attempt);
            return null;
        }
        return attempt;
    }

    private static void restoreAfterGrace(IncomingSession incoming, SessionReplica replica) {
        incoming.session
                .loop()
                .schedule(() -> incoming.replica.complete(replica), IN_FLIGHT_GRACE_MILLIS, TimeUnit.MILLISECONDS);
    }
}

package org.trestle.xmpp.endpoint.order;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.admission.CommitAdmission;

/**
 * Keeps the stanzas of one incoming stream in order (RFC 6120 10.1), whichever {@link StanzaPath} they take. A stanza
 * waits in seven cases:
 *
 * <ol>
 *   <li>An earlier change of its sender has not finished. A change has finished when every stage has completed for
 *       which its handler deferred the acknowledgement.
 *   <li>It goes over the bus, and the other nodes have not confirmed that they have applied an earlier stanza for the
 *       same recipient from the log.
 *   <li>It goes through the log, and the other nodes have not confirmed that they have received an earlier stanza for
 *       the same recipient over the bus.
 *   <li>It needs a commit, and the stream awaits its turn in the {@link CommitAdmission}.
 *   <li>It is not a query, and neither the standby has accepted it, nor may the log accept it.
 *   <li>The sender has continued from another connection, and its acknowledged stanzas that still wait are being fetched.
 *   <li>Its endpoint has named a prerequisite, such as the commit that gives a pool's address its instance.
 * </ol>
 *
 * <p>Consecutive messages on one path therefore never wait for each other. The {@link Scope} decides which later stanzas
 * wait behind a waiting one. Addresses are tracked by a hash, so a collision can make a stanza wait unnecessarily.
 * {@link RecipientDeliverySequencer} preserves the order on the recipient's node. Confined to the stream's event loop.
 */
public final class SenderStanzaSequencer {
    private static final Logger LOG = LoggerFactory.getLogger(SenderStanzaSequencer.class);

    private static final int NARROW_FILTER_BITS = 64;
    private static final int WIDE_FILTER_BITS = 1 << 16;
    private static final int MAX_LOG_ADDRESSEES = 8;
    /** A change that is unfinished after this many ticks was lost by its handler, and no longer blocks the stream. */
    private static final int MAX_CHANGE_TICKS = 120;

    /**
     * How many requests of a service for rooms without other occupants may be unfinished. The others wait, so that a
     * burst of new meetings does not fill the event loop and the log ahead of the stanzas for running ones.
     */
    private static final int MAX_EMPTY_ROOM_CHANGES = 8;

    /** Which stanzas of a stream depend on each other. */
    public enum Scope {
        /** A user's stanzas are handled in order, and each waits for all earlier changes. */
        STREAM,
        /**
         * Another server's stream carries the stanzas of many independent senders. They are handled in order, but only
         * those of the same sender or recipient cause a wait.
         */
        SENDER,
        /**
         * A service, such as a component or the Jitsi focus, serves many rooms and users over one stream. A stanza
         * overtakes earlier ones with which it shares no room and no recipient, so each recipient still sees increasing
         * sequence numbers. Messages never overtake each other, because the log detects their duplicates by the
         * sender's highest number.
         */
        RECIPIENT
    }

    /** The endpoint that has received a stanza. */
    public interface Sender {
        /** Returns the {@code from} address with which the stanza will be routed. */
        Jid addressOf(Stanza stanza);

        Priority priority();

        /**
         * Commits what other nodes must know before a presence is handled. Returns null if there is nothing left to do; otherwise
         * the presence waits for the stage, and this method is called again.
         */
        default @Nullable CompletionStage<?> prepare(Presence presence) {
            return null;
        }

        /** Does the same for an IQ of the type {@code set}, but is not called again for it. A result refuses the request. */
        default @Nullable CompletionStage<Optional<StanzaError>> prepareRequest(Iq request) {
            return null;
        }

        /** Is called instead of {@link #handle} if the preparation of a request has resulted in an error. */
        default void refuse(Iq request, StanzaError error) {}

        /**
         * Completes when the standby has the journal entry of the stanza that is being received. Returns null if there
         * is nothing to wait for.
         */
        default @Nullable CompletionStage<?> awaitJournal() {
            return null;
        }

        /** Returns whether the log may accept the message that is being received before the standby has its entry. */
        default boolean mayPrecedeJournal(Stanza message) {
            return false;
        }

        /** Called when a message that needs a numbered commit has been handled without one, for example by an error. */
        default void onCommitSkipped() {}

        /** Announces the path of the stanza that {@link #handle} gets next. */
        default void beforeHandling(StanzaPath path) {}

        /** Handles a stanza once it can no longer overtake an earlier one. */
        void handle(Stanza stanza);

        /**
         * Tells the endpoint that the stanza that it is receiving will be handled later. The endpoint must not
         * acknowledge the stanza before {@code handled} completes, and must limit the number of such stanzas.
         */
        StreamPosition defer(Stanza stanza, CompletionStage<?> handled);

        /** Creates the stream's share of the log. */
        CommitAdmission.Share newCommitShare();

        /** Stops reading from the stream until the stage completes. */
        void pauseReadingUntil(CompletionStage<?> turn);
    }

    /** The values for duplicate detection that applied when a stanza was received; see {@code ResumptionHooks}. */
    public record StreamPosition(String sequenceId, int sequenceNumber, boolean mayBeResent) {}

    /**
     * @param keys the result of {@link #keysOf} when the stanza was received
     * @param work the stages for which the stanza's handler has deferred the acknowledgement
     */
    private record Deferred(
            Stanza stanza,
            @Nullable List<Jid> keys,
            boolean isForEmptyRoom,
            Sender sender,
            StreamPosition position,
            @Nullable CompletionStage<?> journaled,
            CompletableFuture<Void> handled,
            List<CompletionStage<?>> work) {}

    private record Preparation(Iq request, CompletableFuture<Optional<StanzaError>> refusal) {}

    /** An unfinished change, for which the stanzas with one of the {@code keys} wait. */
    private record Change(@Nullable List<Jid> keys, boolean isMessage, boolean isForEmptyRoom, int startTick) {}

    /** The earlier stanzas that a stanza would overtake. */
    private static final class Obstacles {
        final AddressFilter keys = new AddressFilter(WIDE_FILTER_BITS);
        boolean hasMessage;

        void add(@Nullable List<Jid> more, boolean isMessage) {
            keys.add(more);
            hasMessage |= isMessage;
        }

        boolean block(@Nullable List<Jid> wanted, boolean isMessage) {
            return (hasMessage && isMessage) || keys.containsAny(wanted);
        }
    }

    private final DeliveryPaths paths;
    private final EventLoop loop;
    private final Scope scope;

    private @Nullable List<Deferred> deferred;
    /** Summarizes {@link #deferred}. It is null if no stanza waits, and while {@link #advance} runs. */
    private @Nullable Obstacles waiting;

    private @Nullable Deferred current;
    /** Collects the stages that the order depends on while a stanza is being handled, and is null otherwise. */
    private @Nullable List<CompletionStage<?>> currentWork;

    private @Nullable Runnable onIdle;

    private final List<Change> changes = new ArrayList<>(0);
    /** Summarizes {@link #changes}, and is computed on demand. */
    private @Nullable Obstacles changing;

    private int emptyRoomChanges;
    /** The requests for empty rooms that were answered at once since they last had to wait for the loop's other work. */
    private int emptyRoomQueries;

    private int ticks;

    // Each path has two sets of addresses: those that the running confirmation covers, and those used since.
    private final AddressFilter logKeys;
    private final AddressFilter confirmingLogKeys;
    private int messagesInFlight;
    private long logIndex;
    /** The addressees behind {@link #logKeys}, or null if there are too many. */
    private @Nullable List<Jid> logAddressees = List.of();

    private final AddressFilter busKeys;
    private final AddressFilter confirmingBusKeys;
    private @Nullable CompletionStage<?> busConfirmation;
    private boolean confirmingUrgently;
    private boolean preparing;

    /** The request that is being prepared, or has been. */
    private @Nullable Preparation prepared;

    private @Nullable CompletionStage<?> lastJournaled;
    private boolean awaitingFailover;
    private boolean awaitingServiceFailover;

    /** Created for the first stanza that needs a commit. */
    private CommitAdmission.@Nullable Share share;

    private boolean awaitingTurn;
    private int unfinishedClaims;
    private boolean handlingMessage;
    private boolean hasFinishedCommit;

    public SenderStanzaSequencer(DeliveryPaths paths, EventLoop loop, Scope scope) {
        this.paths = paths;
        this.loop = loop;
        this.scope = scope;
        int bits = scope == Scope.RECIPIENT ? WIDE_FILTER_BITS : NARROW_FILTER_BITS;
        this.logKeys = new AddressFilter(bits);
        this.confirmingLogKeys = new AddressFilter(bits);
        this.busKeys = new AddressFilter(bits);
        this.confirmingBusKeys = new AddressFilter(bits);
    }

    /**
     * Handles a stanza that has just been received, now or as soon as it cannot overtake an earlier one on which it depends.
     */
    public void receive(Stanza stanza, Sender sender) {
        receive(stanza, sender, null);
    }

    /** @param prerequisite if present, the stanza also waits until this stage has completed or failed */
    public void receive(Stanza stanza, Sender sender, @Nullable CompletionStage<?> prerequisite) {
        StanzaPath path = pathOf(stanza, sender);
        List<Jid> keys = keysOf(stanza, path, sender);
        boolean precedesJournal = path.isNumberedCommit() && deferred == null && sender.mayPrecedeJournal(stanza);
        CompletionStage<?> journaled =
                !precedesJournal && (path.usesBus() || path.usesLog()) ? sender.awaitJournal() : null;
        if (journaled == null
                && prerequisite == null
                && (deferred == null || (waiting != null && mayOvertake(stanza, path, keys, waiting)))
                && mayStart(stanza, keys, path)
                && !awaitsFailover(stanza, path, sender)
                && isPrepared(stanza, sender)) {
            handle(stanza, path, keys, sender);
            return;
        }
        if (precedesJournal) {
            journaled = sender.awaitJournal(); // The message may take another path when its turn comes.
        }
        if (prerequisite != null) {
            journaled = journaled == null ? prerequisite : allOf(List.of(journaled, prerequisite));
        }
        if (deferred == null) {
            deferred = new ArrayList<>();
            waiting = new Obstacles();
        }
        if (waiting != null) {
            waiting.add(keys, stanza instanceof Message);
        }
        CompletableFuture<Void> handled = new CompletableFuture<>();
        deferred.add(new Deferred(
                stanza,
                keys,
                isForEmptyRoom(stanza, path, keys),
                sender,
                sender.defer(stanza, handled),
                journaled,
                handled,
                new ArrayList<>(0)));
        if (journaled != null && !journaled.equals(lastJournaled)) {
            lastJournaled = journaled;
            after(journaled, () -> {});
        }
    }

    /**
     * Called when the stream continues one of another node. The stanzas that were committed there may not have been applied
     * everywhere yet, so the first stanza for the bus waits for a confirmation.
     */
    public void continueFromOtherNode() {
        logKeys.add(null);
        logIndex = paths.appliedIndex();
        logAddressees = null;
    }

    /** Makes all stanzas wait until a stage has completed. Its result tells whether it has queued earlier ones of the same sender. */
    public void awaitFirst(CompletionStage<Boolean> hasQueued) {
        CompletableFuture<Boolean> result =
                hasQueued.exceptionally(unknown -> true).toCompletableFuture();
        if (!result.isDone()) {
            unfinishedClaims++;
            after(result, () -> {
                unfinishedClaims--;
                if (result.getNow(true)) {
                    busKeys.add(null);
                }
            });
        }
    }

    /** Returns whether a stage of {@link #awaitFirst} has yet to complete. */
    public boolean isClaiming() {
        return unfinishedClaims > 0;
    }

    /** Returns the position of the stanza being handled if it had to wait, and otherwise null. */
    public @Nullable StreamPosition deferredPosition() {
        return current == null ? null : current.position;
    }

    /**
     * Records that the stanza being handled is unfinished until {@code work} completes. Returns true if the stanza had
     * to wait, so that this object defers its acknowledgement. Otherwise the caller must do so.
     */
    public boolean track(CompletionStage<?> work) {
        if (currentWork != null) {
            currentWork.add(work);
        }
        return current != null && current.work.add(work);
    }

    /** Runs a task whose {@linkplain #track tracked} stages delay the acknowledgement, but not later stanzas. */
    public void withoutWaiting(Runnable task) {
        List<CompletionStage<?>> work = currentWork;
        currentWork = null;
        try {
            task.run();
        } finally {
            currentWork = work;
        }
    }

    /** Runs {@code task} once no stanza is waiting, and all messages have been committed. May be called only once. */
    public void whenIdle(Runnable task) {
        if (deferred == null && messagesInFlight == 0) {
            task.run();
        } else {
            onIdle = task;
        }
    }

    /** Returns whether {@link #tick} has nothing to do until the sender's next stanza. */
    public boolean isIdle() {
        return deferred == null && busKeys.isEmpty() && changes.isEmpty();
    }

    /**
     * Confirms direct deliveries in the background, so that a stanza after a pause finds nothing to wait for. Called
     * about once a second.
     */
    public void tick() {
        if (!busKeys.isEmpty() && busConfirmation == null) {
            confirmBus(false);
        }
        ticks++;
        if (!changes.isEmpty() && ticks - changes.get(0).startTick > MAX_CHANGE_TICKS) {
            LOG.warn(
                    "a request was not finished within two minutes: internal error; handling its sender's next stanzas");
            changes.removeIf(each -> ticks - each.startTick > MAX_CHANGE_TICKS);
            changesRemoved();
            advance();
        }
    }

    /**
     * Returns whether the stanza is independent of the waiting ones. These may be waiting until no message is in flight,
     * so further messages must not keep that from happening.
     */
    private boolean mayOvertake(Stanza stanza, StanzaPath path, @Nullable List<Jid> keys, Obstacles earlier) {
        boolean isMessage = stanza instanceof Message;
        return scope == Scope.RECIPIENT
                && keys != null
                && !earlier.block(keys, isMessage)
                && !(isMessage && path.usesLog() && messagesInFlight > 0);
    }

    /** Returns whether the stanza can be handled now. If not, {@link #advance} will run when that may have changed. */
    private boolean mayStart(Stanza stanza, @Nullable List<Jid> keys, StanzaPath path) {
        if (unfinishedClaims > 0
                || (awaitingTurn && path.mayCommit())
                || (emptyRoomsMustWait() && isForEmptyRoom(stanza, path, keys))
                || (!changes.isEmpty() && awaitsChange(stanza, keys))) {
            return false;
        }
        if (!path.usesBus() && !path.usesLog()) {
            // A query sees the messages that its sender has sent before.
            return messagesInFlight == 0 || (scope != Scope.STREAM && !logKeys.containsAny(keys));
        }
        if (path.usesLog()
                && (busKeys.containsAny(keys) || (confirmingBusKeys.containsAny(keys) && !confirmingUrgently))) {
            confirmBus(true);
        }
        if (path.usesBus() && logKeys.containsAny(keys) && messagesInFlight == 0 && confirmingLogKeys.isEmpty()) {
            confirmLog();
        }
        return !(path.usesLog() && confirmingBusKeys.containsAny(keys))
                && !(path.usesBus() && (logKeys.containsAny(keys) || confirmingLogKeys.containsAny(keys)));
    }

    private boolean isPrepared(Stanza stanza, Sender sender) {
        CompletionStage<?> preparation;
        if (stanza instanceof Presence presence) {
            preparation = preparing ? null : sender.prepare(presence);
        } else if (stanza instanceof Iq request && request.type() == Iq.Type.SET) {
            if (preparing) {
                return false;
            }
            if (prepared != null && prepared.request.equals(request)) {
                return true;
            }
            CompletionStage<Optional<StanzaError>> refusal = sender.prepareRequest(request);
            prepared = refusal == null ? null : new Preparation(request, refusal.toCompletableFuture());
            preparation = refusal;
        } else {
            return true;
        }
        if (preparation != null) {
            preparing = true;
            after(preparation, () -> preparing = false);
        }
        return !preparing;
    }

    private boolean awaitsChange(Stanza stanza, @Nullable List<Jid> keys) {
        if (changing == null) {
            changing = new Obstacles();
            for (Change each : changes) {
                changing.add(each.keys, each.isMessage);
            }
        }
        List<Jid> wanted = changeKeysOf(stanza, keys);
        return wanted == null || changing.block(wanted, scope == Scope.RECIPIENT && stanza instanceof Message);
    }

    /**
     * Returns whether a message for the log must wait for a direct message that is buffered during its recipient's
     * failover. Other kinds of stanza for a user cause no such wait, because it can last as long as the failover.
     */
    private boolean awaitsFailover(Stanza stanza, StanzaPath path, Sender sender) {
        if (awaitsServiceFailover(stanza, path, sender)) {
            return true;
        }
        Jid to = stanza.to();
        if (!awaitingFailover && path.usesLog() && stanza instanceof Message && to != null) {
            CompletionStage<?> released = paths.awaitBuffered(loop, sender.addressOf(stanza), to, false);
            if (released != null) {
                awaitingFailover = true;
                after(released, () -> {
                    awaitingFailover = false;
                    busKeys.add(null);
                });
            }
        }
        return awaitingFailover && stanza instanceof Message;
    }

    /**
     * Returns whether a stanza for the log must wait for a direct one that is buffered for a service account. The kinds of
     * the two do not matter, because a service depends on their order, and resumes its session at once.
     */
    private boolean awaitsServiceFailover(Stanza stanza, StanzaPath path, Sender sender) {
        Jid to = stanza.to();
        if (!awaitingServiceFailover && path.usesLog() && to != null) {
            CompletionStage<?> released = paths.awaitBuffered(loop, sender.addressOf(stanza), to, true);
            if (released != null) {
                awaitingServiceFailover = true;
                after(released, () -> {
                    awaitingServiceFailover = false;
                    busKeys.add(null);
                });
            }
        }
        return awaitingServiceFailover && path.usesLog();
    }

    @SuppressWarnings("ReferenceEquality") // Only the latest confirmation covers all keys.
    private void confirmBus(boolean urgent) {
        CompletionStage<?> confirmation = paths.awaitDirectDeliveries(loop, urgent);
        busKeys.moveTo(confirmingBusKeys);
        busConfirmation = confirmation;
        confirmingUrgently = urgent;
        after(confirmation, () -> {
            if (busConfirmation == confirmation) {
                busConfirmation = null;
                confirmingBusKeys.clear();
            }
        });
    }

    private void confirmLog() {
        CompletionStage<?> confirmation = paths.awaitLogDeliveries(logIndex, logAddressees);
        if (!confirmation.toCompletableFuture().isDone()) {
            logKeys.moveTo(confirmingLogKeys);
            after(confirmation, confirmingLogKeys::clear);
        }
        logKeys.clear();
        logAddressees = List.of();
    }

    private void handle(Stanza stanza, StanzaPath path, @Nullable List<Jid> keys, Sender sender) {
        Preparation preparation = prepared;
        if (preparation != null && preparation.request.equals(stanza)) {
            prepared = null;
            Optional<StanzaError> refusal = preparation.refusal.getNow(Optional.empty());
            if (refusal.isPresent()) {
                sender.refuse(preparation.request, refusal.get());
                return;
            }
        }
        List<CompletionStage<?>> work = path.mayCommit() ? new ArrayList<>(1) : null;
        currentWork = work;
        handlingMessage = path.usesLog() && !path.isExclusive();
        sender.beforeHandling(path);
        try {
            sender.handle(stanza);
        } finally {
            currentWork = null;
            handlingMessage = false;
        }
        if (work != null
                && path.isNumberedCommit()
                && allOf(work).toCompletableFuture().isDone()) {
            sender.onCommitSkipped(); // A commit would wait for its batch.
        }
        if (work == null || work.isEmpty()) {
            sent(stanza, path, keys);
            if (isForEmptyRoom(stanza, path, keys) && ++emptyRoomQueries == MAX_EMPTY_ROOM_CHANGES) {
                // Unlike a submitted task, a scheduled one runs only after the loop has read its sockets.
                loop.schedule(
                        () -> {
                            emptyRoomQueries = 0;
                            advance();
                        },
                        0,
                        TimeUnit.NANOSECONDS);
            }
        } else if (path.isExclusive()) {
            awaitChange(stanza, path, keys, allOf(work));
            charge(stanza, sender);
        } else {
            sent(stanza, path, keys);
            messagesInFlight++;
            Runnable finish = shareOf(sender).start(CommitAdmission.unitsOf(stanza.payload().length));
            after(allOf(work), () -> {
                finish.run();
                hasFinishedCommit = true;
                messagesInFlight--;
                logIndex = paths.appliedIndex();
            });
            charge(stanza, sender);
        }
    }

    private CommitAdmission.Share shareOf(Sender sender) {
        if (share == null) {
            share = sender.newCommitShare();
        }
        return share;
    }

    /** Charges a handled stanza to the stream's share of the log, and pauses the stream if it must await its turn. */
    private void charge(Stanza stanza, Sender sender) {
        CompletionStage<?> turn = shareOf(sender).charge(CommitAdmission.unitsOf(stanza.payload().length));
        if (turn != null) {
            awaitingTurn = true;
            sender.pauseReadingUntil(turn.thenRun(() -> {
                awaitingTurn = false;
                advance();
            }));
        }
    }

    /**
     * Counts the commit of a change as work in flight. The rest of a change, such as a join that awaits other joins, does
     * not occupy the log. Messages count from the moment they are handled, so their commits are ignored here.
     */
    public void trackCommit(CompletionStage<?> commit, Sender sender, Tables tables) {
        if (!handlingMessage && messagesInFlight == 0) {
            if (shareOf(sender).isServedFirst()) {
                tables.expedite();
            }
            Runnable finish = shareOf(sender).start(1);
            commit.whenCompleteAsync(
                    (outcome, failure) -> {
                        finish.run();
                        hasFinishedCommit = true;
                    },
                    loop);
        }
    }

    public boolean hasWaitingStanzas() {
        return deferred != null;
    }

    /** Returns whether a commit of this stream has finished since the previous call. */
    public boolean committedSinceLastCheck() {
        boolean result = hasFinishedCommit;
        hasFinishedCommit = false;
        return result;
    }

    private void awaitChange(Stanza stanza, StanzaPath path, @Nullable List<Jid> keys, CompletionStage<?> finished) {
        Change change = new Change(
                changeKeysOf(stanza, keys), stanza instanceof Message, isForEmptyRoom(stanza, path, keys), ticks);
        changes.add(change);
        emptyRoomChanges += change.isForEmptyRoom ? 1 : 0;
        if (changing != null) {
            changing.add(change.keys, change.isMessage);
        }
        after(finished, () -> {
            sent(stanza, path, keys);
            changes.remove(change);
            changesRemoved();
        });
    }

    private boolean emptyRoomsMustWait() {
        return emptyRoomChanges >= MAX_EMPTY_ROOM_CHANGES || emptyRoomQueries >= MAX_EMPTY_ROOM_CHANGES;
    }

    private void changesRemoved() {
        changing = null;
        emptyRoomChanges = 0;
        for (Change each : changes) {
            emptyRoomChanges += each.isForEmptyRoom ? 1 : 0;
        }
    }

    /** Returns whether the stanza is a service's request whose only key is its room, so that nobody else sees it. */
    private boolean isForEmptyRoom(Stanza stanza, StanzaPath path, @Nullable List<Jid> keys) {
        return scope == Scope.RECIPIENT
                && path.isExclusive()
                && !(stanza instanceof Message)
                && keys != null
                && keys.size() <= 1;
    }

    /** Records that a stanza is on its path, so that later stanzas on the other path wait for a confirmation. */
    private void sent(Stanza stanza, StanzaPath path, @Nullable List<Jid> keys) {
        if (path.usesBus()) {
            busKeys.add(keys);
        }
        if (path.usesLog()) {
            logKeys.add(keys);
            logIndex = paths.appliedIndex();
            Jid to = stanza.to();
            if (to != null && logAddressees != null && !logAddressees.contains(to.bare())) {
                List<Jid> more = new ArrayList<>(logAddressees);
                more.add(to.bare());
                logAddressees = more.size() > MAX_LOG_ADDRESSEES ? null : more;
            }
        }
    }

    /**
     * Updates the state when a stage has completed, and continues with the waiting stanzas. The update is always queued
     * on the event loop, behind any tasks with which the stage's other callbacks send their results.
     */
    private void after(CompletionStage<?> stage, Runnable update) {
        stage.whenComplete((result, failure) -> {
            try {
                loop.execute(() -> {
                    update.run();
                    advance();
                });
            } catch (RejectedExecutionException stopped) {
                // The node is shutting down, and has not acknowledged the waiting stanzas.
            }
        });
    }

    /** Handles the deferred stanzas that no longer have to wait, oldest first. */
    private void advance() {
        List<Deferred> queue = deferred;
        if (queue != null) {
            // Completing a stanza can resume reading. The stanzas that arrive then are appended to the queue.
            waiting = null;
            Obstacles skipped = new Obstacles();
            for (int position = 0; position < queue.size(); ) {
                Deferred next = queue.get(position);
                if (start(next, position == 0 ? null : skipped)) {
                    queue.remove(position);
                    allOf(next.work).whenComplete((result, failure) -> next.handled.complete(null));
                } else if (scope == Scope.RECIPIENT) {
                    skipped.add(next.keys, next.stanza instanceof Message);
                    position++;
                } else {
                    break;
                }
            }
            deferred = queue.isEmpty() ? null : queue;
            waiting = queue.isEmpty() ? null : skipped;
        }
        Runnable task = onIdle;
        if (task != null && deferred == null && messagesInFlight == 0) {
            onIdle = null;
            task.run();
        }
    }

    /** Handles a deferred stanza, or returns false if it still has to wait. */
    private boolean start(Deferred next, @Nullable Obstacles earlier) {
        if ((next.journaled != null && !next.journaled.toCompletableFuture().isDone())
                || (next.isForEmptyRoom && emptyRoomsMustWait())
                || (earlier != null && earlier.block(next.keys, next.stanza instanceof Message))) {
            return false;
        }
        // The path and the occupants of a room may have changed since the stanza was received.
        StanzaPath path = pathOf(next.stanza, next.sender);
        List<Jid> keys = keysOf(next.stanza, path, next.sender);
        if ((earlier != null && !mayOvertake(next.stanza, path, keys, earlier))
                || !mayStart(next.stanza, keys, path)
                || awaitsFailover(next.stanza, path, next.sender)
                || !isPrepared(next.stanza, next.sender)) {
            return false;
        }
        current = next;
        try {
            handle(next.stanza, path, keys, next.sender);
        } catch (RuntimeException failure) {
            LOG.error("a stanza could not be handled: internal error", failure);
        }
        current = null;
        return true;
    }

    private static CompletionStage<?> allOf(List<CompletionStage<?>> stages) {
        return stages.size() == 1
                ? stages.get(0)
                : CompletableFuture.allOf(stages.stream()
                        .map(CompletionStage::toCompletableFuture)
                        .toArray(CompletableFuture<?>[]::new));
    }

    private StanzaPath pathOf(Stanza stanza, Sender sender) {
        return paths.pathOf(stanza, sender.addressOf(stanza), sender.priority());
    }

    /** Returns the addresses under which the stanza conflicts with other stanzas, or null if it conflicts with all. */
    private @Nullable List<Jid> keysOf(Stanza stanza, StanzaPath path, Sender sender) {
        Jid from = stanza.from();
        Jid to = stanza.to();
        if (to == null) {
            return null;
        }
        return switch (scope) {
            case STREAM -> path.reachesAnybody() ? null : List.of(to);
            case SENDER -> from == null ? null : path.reachesAnybody() ? List.of(from) : List.of(from, to);
            case RECIPIENT -> paths.audienceOf(stanza, sender.addressOf(stanza), to, path);
        };
    }

    /** Returns the addresses under which the stanza waits for changes, or null if it waits for all of them. */
    private @Nullable List<Jid> changeKeysOf(Stanza stanza, @Nullable List<Jid> keys) {
        Jid from = stanza.from();
        return switch (scope) {
            case STREAM -> null;
            case SENDER -> from == null ? null : List.of(from);
            case RECIPIENT -> keys;
        };
    }
}

package org.trestle.xmpp.stream.transport;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.base.log.LogRateLimiter;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.buffer.EvictingMemoryBudget;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.InputPolicy;
import org.trestle.xmpp.stream.InputState;

/**
 * Decides when the input of one connection is read, and when it is handled. Confined to the connection's event loop.
 *
 * <p>Backpressure stops the handling at once, but an open stream reads ahead into an {@link InputBacklog} while that has room. A
 * program that exits would otherwise take the rest of its batch with it, and a client's acknowledgements would wait behind its
 * stanzas. The end of the connection queues behind the input, so closing neither loses stanzas nor evades the backpressure.
 *
 * <p>Both parsing and handling stop when the connection has used its slice of the loop's time, and continue in its next turn.
 *
 * <p>A slowed sender is not disconnected for late answers, and its acknowledgements overtake its waiting stanzas. Behind a backlog of 16 KiB,
 * small input is read only every 250 ms, unless it comes from a call bridge or an acknowledgement is needed. Beyond the budget,
 * acknowledgements cannot be seen. Input is then handled only while the client's host accepts the output, and only the newest 2,500 stanzas or
 * 2 MiB are kept for a resumption, apart from requests and unstored direct messages.
 */
public final class InboundFlowController {
    private static final Logger LOG = LoggerFactory.getLogger(InboundFlowController.class);
    private static final LogRateLimiter EVICTION_LINES = new LogRateLimiter(1);

    /** With less room than this, the reads become small. */
    private static final int MIN_ROOM_BYTES = 256 * 1024;

    /** A shorter backlog causes little output, so it does not wait for the peer to acknowledge. */
    private static final int LONG_BACKLOG_BYTES = 16 * 1024;

    /** The connection whose input is controlled. As an executor, it queues a task on its event loop from any thread. */
    public interface Connection extends Executor {
        /** Returns the next token, or null if none is available. */
        @Nullable
        Token next();

        /** Returns false if {@link #next} is known to have no token. */
        default boolean hasInput() {
            return true;
        }

        /** Returns whether the peer has ended the connection behind input that waits in the socket for a turn. Thread-safe. */
        default boolean isEndDeferred() {
            return false;
        }

        /** Like {@link #execute}, but runs the task at once. Called on the event loop. */
        void runNow(Runnable task);

        WorkShare share();

        void handle(Token token);

        /** Enables or disables reading from the network. */
        void read(boolean on);

        /** Called while {@link #mayDelayReads} is false. */
        default void stopDelayingReads() {}

        /** Returns the memory that holds input for {@link #next}. */
        long unparsedBytes();

        /** Returns whether the peer's host accepts the output. If not, {@link #drain} must be called when it does again. */
        default boolean probeOutput() {
            return true;
        }

        ConnectionPeer peer();

        /** Closes the connection at once. */
        void abort();
    }

    private enum Mode {
        /** Input is processed unless it is suspended or backpressure applies. */
        USUAL,
        /** Input is processed unconditionally, in order to receive the peer's closing tag. */
        ALL,
        NOTHING
    }

    private final Connection connection;
    private final EvictingMemoryBudget budget;
    private volatile Mode mode = Mode.USUAL;
    private boolean receivedSinceLastCheck;
    private Runnable listener = () -> {};
    private Priority priority = Priority.UNAUTHENTICATED;

    /** Null until the stream is open. Before that, a token can change how the next one is parsed, so nothing is read ahead. */
    private @Nullable InputPolicy policy;

    /** Null while the handling keeps up with the input. */
    private @Nullable InputBacklog backlog;

    private @Nullable Runnable onEnd;
    private volatile InputState state = InputState.CURRENT;
    private int suspensions;
    private boolean wanted = true;
    private boolean reading = true;
    private boolean draining;
    private boolean drainQueued;
    private boolean awaitsTurn;
    private boolean disconnected;

    /** Whether the peer has ended the connection. Unless it is {@link #disconnected}, the socket has more input. */
    private boolean peerLeft;

    private boolean backlogFull;

    /** Whether complete tokens may be unparsed. Reading more first would let the buffer grow with every pause. */
    private boolean hasUnparsed;

    public InboundFlowController(Connection connection, EvictingMemoryBudget budget) {
        this.connection = connection;
        this.budget = budget;
    }

    /** Records that input has arrived. */
    public void markReceived() {
        if (!receivedSinceLastCheck) {
            receivedSinceLastCheck = true;
            listener.run();
        }
    }

    /** Runs {@code other} for the first input after each {@link #receivedSinceLastCheck}. */
    public void watch(Runnable other) {
        listener = other;
    }

    /** Whether any input has arrived since the previous call, or waits for a turn. */
    public boolean receivedSinceLastCheck() {
        boolean was = receivedSinceLastCheck;
        receivedSinceLastCheck = false;
        return was || connection.share().isWaiting();
    }

    /** Called when the negotiation has ended. */
    public void open(InputPolicy streamPolicy, Priority peerPriority) {
        policy = streamPolicy;
        priority = peerPriority;
    }

    /** No input waits once the handling has stopped, although a detached session keeps its stream. Thread-safe. */
    public InputState state() {
        InputState known = state;
        return (known == InputState.CURRENT || known == InputState.READ_AHEAD)
                        && mode != Mode.NOTHING
                        && connection.isEndDeferred()
                ? InputState.DISCONNECTED
                : known;
    }

    /** Stops handling input ({@code on} is false) or continues it, as backpressure. */
    public void wanted(boolean on) {
        wanted = on;
        if (on && !draining) {
            drainLater();
        }
    }

    /** Neither reads nor handles input while other work is pending. */
    public void suspend() {
        suspensions++;
        updateReading();
    }

    /** Undoes one {@link #suspend} and processes the buffered input. */
    public void resume() {
        suspensions--;
        drain();
    }

    /**
     * Reads and processes all further input regardless of backpressure, in order to receive the peer's closing tag.
     * Called when the server has closed its stream.
     */
    public void readUntilClosed() {
        if (mode == Mode.USUAL) {
            mode = Mode.ALL;
            wanted(true);
        }
    }

    /**
     * Called once, when the connection has ended.
     *
     * @param handlesRest whether to handle the input that has arrived, or to discard it
     * @param then runs when no more input will be handled
     */
    public void disconnected(boolean handlesRest, Runnable then) {
        disconnected = true;
        peerLeft = true;
        onEnd = then;
        if (handlesRest && mode != Mode.NOTHING) {
            drain();
        } else {
            stop();
        }
    }

    /** Notes that the peer has ended the connection behind the input that is still in the socket. */
    public void hungUp() {
        peerLeft = true;
        drain();
    }

    /** Discards the waiting input, and handles no more. */
    public void stop() {
        mode = Mode.NOTHING;
        releaseBacklog();
        Runnable then = onEnd;
        onEnd = null;
        if (then != null) {
            then.run();
        }
    }

    /** Handles the available tokens until backpressure applies, and reads the others ahead. */
    public void drain() {
        if (draining) {
            return;
        }
        draining = true;
        hasUnparsed = true;
        try {
            connection.share().charge(this::advance);
        } finally {
            draining = false;
        }
        if (mode == Mode.NOTHING) {
            return;
        }
        // The negotiation of a peer that has left need not finish once its last input has had its turn.
        boolean isAbandoned = disconnected && policy == null && !connection.hasInput();
        if (!isAbandoned && (hasUnparsed || (backlog != null && !backlog.isEmpty()))) {
            recordWaitingInput();
        } else if (disconnected) {
            stop();
        } else if (peerLeft) {
            recordWaitingInput();
        } else {
            releaseBacklog();
        }
        updateReading();
    }

    private void drainLater() {
        if (!drainQueued) {
            drainQueued = true;
            connection.execute(() -> {
                drainQueued = false;
                drain();
            });
        }
    }

    private void advance() {
        while (mode == Mode.ALL || (mode == Mode.USUAL && suspensions == 0 && passesObstacle())) {
            if (mode == Mode.USUAL && mustAwaitTurn()) {
                return;
            }
            if (mode == Mode.ALL || mayHandle()) {
                Token token = backlog == null || backlog.isEmpty() ? parse() : backlog.poll();
                if (token == null) {
                    return;
                }
                backlogFull = false;
                connection.handle(token);
            } else if (!readAhead()) {
                return;
            }
        }
    }

    private boolean mustAwaitTurn() {
        boolean hasWork = (backlog != null && !backlog.isEmpty()) || connection.hasInput();
        if (hasWork && !awaitsTurn && !connection.share().mayWork()) {
            awaitsTurn = true;
            connection.share().awaitTurn(() -> {
                awaitsTurn = false;
                connection.runNow(this::drain);
            });
        }
        return awaitsTurn;
    }

    /**
     * Parses the input that waits for a turn, so that the {@link #state} shows whether it ends with the closing tag. That input
     * is short, because the socket is not read meanwhile.
     */
    public void parseDeferredInput() {
        if (awaitsTurn && !draining && mode == Mode.USUAL && suspensions == 0) {
            boolean advanced = true;
            while (advanced) {
                advanced = readAhead();
            }
            recordWaitingInput();
        }
    }

    private @Nullable Token parse() {
        Token token = connection.next();
        hasUnparsed = token != null;
        return token;
    }

    private boolean passesObstacle() {
        CompletionStage<?> removed = policy == null ? null : policy.obstacle();
        if (removed != null) {
            suspend();
            removed.whenComplete((result, failure) -> connection.execute(this::resume));
        }
        return removed == null;
    }

    private boolean mayHandle() {
        if (backlog == null || policy == null) {
            return wanted;
        }
        if (!wanted) {
            return peerLeft && backlog.startsWithClosingTag();
        }
        if (backlog.endsWithClosingTag() || !policy.needsAcknowledgement()) {
            return true;
        }
        // A full backlog must advance to reach the acknowledgement. Only the network can then tell that the peer is
        // there.
        return backlogFull ? !peerLeft && connection.probeOutput() : backlog.bytes() < LONG_BACKLOG_BYTES;
    }

    /** Reads one token ahead, or notes that there is no room for it. Returns false if nothing has changed. */
    private boolean readAhead() {
        InputPolicy current = policy;
        if (current == null || backlog().endsWithClosingTag()) {
            return false;
        }
        boolean wasFull = backlogFull;
        backlogFull = backlog().room() <= 0 && !backlog().isEmpty();
        if (backlogFull) {
            return !wasFull;
        }
        Token token = parse();
        if (token instanceof Token.Child child && current.mayOvertake(child)) {
            connection.handle(token);
        } else if (token != null) {
            backlog().add(token);
        }
        return token != null || wasFull;
    }

    private InputBacklog backlog() {
        if (backlog == null) {
            backlog = new InputBacklog(budget, priority, () -> connection.execute(this::evicted));
        }
        return backlog;
    }

    private void recordWaitingInput() {
        if (backlog == null && !peerLeft) {
            return;
        }
        // An open connection charges its unparsed input itself.
        backlog().charge(disconnected ? connection.unparsedBytes() : 0);
        if (backlog().endsWithClosingTag()) {
            state = InputState.CLOSED;
        } else if (peerLeft) {
            state = InputState.DISCONNECTED;
        } else {
            state = backlogFull ? InputState.UNREAD : InputState.READ_AHEAD;
        }
    }

    private void releaseBacklog() {
        if (backlog != null) {
            backlog.release();
            backlog = null;
            backlogFull = false;
            state = InputState.CURRENT;
        }
    }

    /** Returns whether a read of the usual size might not fit into the backlog or the budget. */
    public boolean isShortOfRoom() {
        return (backlog == null ? budget.limit() / 4 * 3 - budget.used() : backlog.room()) < MIN_ROOM_BYTES;
    }

    private void evicted() {
        if (backlog == null) {
            return;
        }
        synchronized (EVICTION_LINES) {
            if (EVICTION_LINES.tryAcquire(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()))) {
                LOG.warn(
                        "discarded the unacknowledged input of peer={} and of {} others: the budget input-buffers is exhausted; raise trestle.budgets.input-buffers",
                        connection.peer(),
                        EVICTION_LINES.suppressed());
            }
        }
        stop();
        connection.abort();
    }

    /** Returns whether small input may stay in the socket for a moment, because nothing waits for it and it would queue here anyway. */
    boolean mayDelayReads() {
        return backlog != null
                && backlog.bytes() >= LONG_BACKLOG_BYTES
                && mode == Mode.USUAL
                && priority != Priority.RESERVED
                && policy != null
                && !policy.needsAcknowledgement();
    }

    private void updateReading() {
        if (!mayDelayReads()) {
            connection.stopDelayingReads();
        }
        boolean on = !hasUnparsed && (suspensions == 0 || mode == Mode.ALL);
        if (on != reading && !disconnected) {
            reading = on;
            connection.read(on);
        }
    }
}

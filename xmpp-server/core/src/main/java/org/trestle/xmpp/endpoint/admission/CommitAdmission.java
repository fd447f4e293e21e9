package org.trestle.xmpp.endpoint.admission;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the queue in front of the log short by pausing the streams that fill it. Nothing is refused or queued here: a
 * stream pays after its stanza was handled, so a quiet user's stanza never waits. While the {@link CommitWindow} is full,
 * the stream then awaits its next turn.
 *
 * <p>Turns follow start-time fair queuing. Each sender has a virtual time that advances with its work, and the stream
 * that has paused at the lowest one goes next. All streams of a user on this node count as one sender.
 * Bindings, resumptions and the cluster's own commands need no turn. Thread-safe.
 *
 * <p>Call bridges and the Jitsi focus do not wait while their stanzas fill at most half of the queue, and otherwise have the share of 64
 * clients. A gateway or a stream of another server has that of eight.
 */
public final class CommitAdmission {
    /** The kinds of stream, by the virtual time that one unit of their work takes. */
    public enum Weight {
        USER(64),
        /** A gateway or another server, whose stream serves many users. */
        SHARED(8),
        /** A call bridge or the Jitsi focus. These streams need no turn while they use at most half of the window. */
        CALL_CONTROL(1);

        private final int timePerUnit;

        Weight(int timePerUnit) {
            this.timePerUnit = timePerUnit;
        }
    }

    /** How far a stream that has been quiet is ahead of the busy ones. It suffices for a login and a join. */
    private static final int HEAD_START = 8 * Weight.USER.timePerUnit;

    private static final int MAX_TURN_UNITS = 16;
    /** The work in which all paused streams should get one turn. It takes about a second. */
    private static final int WINDOWS_PER_ROUND = 20;

    private static final int BYTES_PER_UNIT = 1024;

    /** One large stanza does not fill the window of an idle node. */
    private static final int MAX_STANZA_UNITS = CommitWindow.INITIAL_SIZE / 4;

    /** New senders can keep the window full, so the paused ones get a turn at least after this much finished work. */
    private static final int MAX_UNITS_BETWEEN_TURNS = 8;

    private final Object lock = new Object();
    private final LongSupplier nanos;
    private final CommitWindow window;
    private final OverloadReporter reporter;
    private final Queue<Share> paused = new PriorityQueue<>(
            Comparator.comparingLong((Share share) -> share.time).thenComparingLong(share -> share.arrival));

    /** The clocks of the users who have had to take turns recently. */
    private final Map<String, SenderClock> users = new HashMap<>();

    private long virtualTime = HEAD_START;
    private long arrivals;
    private long arrivalsAtTick;
    private int inFlight;
    private int callControlInFlight;

    /** The work that streams may start in turns which their event loops have yet to run. */
    private int reserved;

    private long finishedSinceTurn;
    private boolean hasFinishedSinceTick;

    public CommitAdmission(LongSupplier nanos, MeterRegistry registry) {
        this.nanos = nanos;
        this.window = new CommitWindow(nanos.getAsLong());
        this.reporter = new OverloadReporter(registry);
    }

    /** Returns the units of work of a stanza with a payload of this size. */
    public static int unitsOf(int payloadBytes) {
        return Math.min(MAX_STANZA_UNITS, 1 + payloadBytes / BYTES_PER_UNIT);
    }

    /** Creates the share of a stream. It needs no closing. {@code name} identifies a user, and appears in the log. */
    public Share newShare(String name, Weight weight, Executor loop) {
        return new Share(name, weight, loop);
    }

    /** A sender's virtual time, and its work since it was last quiet. */
    private static final class SenderClock {
        long time;
        long contendedUnits;
    }

    /** One stream's part of the window. */
    public final class Share {
        private final String name;
        private final Weight weight;
        private final Executor loop;
        private long time;
        private long arrival;
        private SenderClock sender = new SenderClock();
        private int turnUnits;
        private @Nullable CompletableFuture<Void> turn;

        private Share(String name, Weight weight, Executor loop) {
            this.name = name;
            this.weight = weight;
            this.loop = loop;
        }

        /**
         * Counts work as in flight until the stream's event loop has seen its commit finish. The window thereby follows
         * the delay of that loop too.
         *
         * @return the action that the caller must run then
         */
        public Runnable start(int units) {
            long startNanos = nanos.getAsLong();
            int total;
            synchronized (lock) {
                addInFlight(units);
                total = inFlight;
            }
            return () -> {
                synchronized (lock) {
                    addInFlight(-units);
                    window.record(startNanos, nanos.getAsLong(), total);
                    finishedSinceTurn += paused.isEmpty() ? 0 : units;
                    hasFinishedSinceTick = true;
                    grantTurns();
                }
            };
        }

        /** Returns whether this stream's changes must not wait in the long batches of an overloaded node. */
        public boolean isServedFirst() {
            synchronized (lock) {
                return weight == Weight.CALL_CONTROL && !paused.isEmpty();
            }
        }

        private void addInFlight(int units) {
            inFlight += units;
            callControlInFlight += weight == Weight.CALL_CONTROL ? units : 0;
        }

        /**
         * Charges a handled stanza. Returns null if the stream may continue, and otherwise its next turn, which completes
         * on its event loop. Runs on that loop.
         */
        public @Nullable CompletionStage<?> charge(int units) {
            synchronized (lock) {
                if (turn != null) {
                    return turn;
                }
                if ((paused.isEmpty() && inFlight < window.size())
                        || (weight == Weight.CALL_CONTROL && callControlInFlight <= window.size() / 2)) {
                    return null;
                }
                if (weight == Weight.USER) {
                    sender = users.computeIfAbsent(name, user -> new SenderClock());
                }
                if (isQuiet(sender)) {
                    sender.time = virtualTime - HEAD_START;
                    sender.contendedUnits = 0;
                }
                sender.time += (long) units * weight.timePerUnit;
                sender.contendedUnits += units;
                time = sender.time;
                turnUnits -= units;
                if (turnUnits > 0) {
                    return null;
                }
                turn = new CompletableFuture<>();
                arrival = arrivals++;
                paused.add(this);
                reporter.senderPaused();
                grantTurns();
                return turn;
            }
        }

        private void takeTurn(int units) {
            CompletableFuture<Void> granted = Objects.requireNonNull(turn);
            turn = null;
            turnUnits = units;
            granted.complete(null);
            // The stream has queued a task that handles its buffered input, and this one follows it.
            execute(() -> {
                turnUnits = 0;
                synchronized (lock) {
                    reserved -= units;
                    grantTurns();
                }
            });
        }

        private void execute(Runnable task) {
            try {
                loop.execute(task);
            } catch (RejectedExecutionException stopped) {
                // The node is shutting down, and reads no more stanzas.
            }
        }
    }

    private boolean isQuiet(SenderClock sender) {
        return sender.time <= virtualTime - HEAD_START;
    }

    private void grantTurns() {
        while (!paused.isEmpty()) {
            boolean hasRoom = inFlight + reserved < window.size();
            if (!hasRoom && finishedSinceTurn < MAX_UNITS_BETWEEN_TURNS) {
                return;
            }
            finishedSinceTurn = 0;
            int units = hasRoom ? unitsPerTurn() : 1;
            Share next = paused.remove();
            virtualTime = Math.max(virtualTime, next.time);
            reserved += units;
            next.execute(() -> next.takeTurn(units));
        }
    }

    /** The stanzas of one turn share their writes and acknowledgements, but the other streams wait longer for theirs. */
    private int unitsPerTurn() {
        return Math.min(
                Math.min(MAX_TURN_UNITS, window.size() / 4), 1 + WINDOWS_PER_ROUND * window.size() / paused.size());
    }

    /** Updates the metrics and the log, and forgets past contention. Called about once a second. */
    public void tick() {
        OverloadReporter.Sample sample;
        synchronized (lock) {
            String heaviest = paused.stream()
                    .max(Comparator.comparingLong(share -> share.sender.contendedUnits))
                    .map(share -> share.name)
                    .orElse("");
            sample = new OverloadReporter.Sample(paused.size(), heaviest, window.size(), hasFinishedSinceTick);
            hasFinishedSinceTick = false;
            if (paused.isEmpty() && arrivals == arrivalsAtTick) {
                virtualTime += HEAD_START; // Otherwise a stream that was busy once would be last in the next overload.
            }
            arrivalsAtTick = arrivals;
            users.values().removeIf(this::isQuiet);
        }
        reporter.record(sample);
    }

    /** Withdraws the report of an overload when the server stops. */
    public void close() {
        reporter.close();
    }
}

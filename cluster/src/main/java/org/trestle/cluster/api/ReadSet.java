package org.trestle.cluster.api;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Collects what the calling thread reads from the {@link Tables} during a decision, as the preconditions of the resulting
 * change. It is bound to the thread so that it also sees the reads of every store and hook that the decision calls. A
 * cache of rows must report its hits with {@link #require}. Outside a decision, nothing is collected.
 *
 * <p>A limit on a size uses {@code Tables.hasFewerRows} or {@code Precondition.Count.growthOfAtMost}, so that additions conflict only at the
 * limit, and a decision about all occupants of a room an {@code OccupantSnapshot}. {@code Tables.image} is not collected, and needs
 * {@code require} too. An estimate from a busy table uses {@code untracked}, with the reason. For rows that others can keep changing,
 * {@code requireUnlessContended} and {@code tolerateWritesIfContended} stop checking after four conflicts, so a cleaner must complete the
 * change.
 *
 * <p>The session directory is not covered. Nor are the quotas of room memory, for which each node reserves only its own requests.
 */
public final class ReadSet {
    /** If the keys read from one table exceed this size, the change depends on the whole table, and so stays small. */
    private static final int MAX_KEY_CHARS_PER_TABLE = 16 << 10;

    /** The number of attempts that {@link #requireUnlessContended} applies to. */
    private static final int UNCONTENDED_ATTEMPTS = 4;

    private static final ThreadLocal<@Nullable ReadSet> CURRENT = new ThreadLocal<>();

    /** Code that reads tables on the calling thread. */
    @FunctionalInterface
    public interface Reader<T, E extends Exception> {
        T read() throws E;
    }

    /** Computes a change from the tables, or returns null if there is nothing to write. */
    @FunctionalInterface
    public interface Decision<E extends Exception> {
        @Nullable
        Change decide() throws E;
    }

    private static final class TableReads {
        final Iterable<Row> atFirstRead;
        final Set<Precondition> reads = new LinkedHashSet<>();
        int keyChars;

        TableReads(Iterable<Row> atFirstRead) {
            this.atFirstRead = atFirstRead;
        }
    }

    private final Map<String, TableReads> tables = new LinkedHashMap<>();
    private final Set<Precondition> required = new LinkedHashSet<>();
    private final int attempt;
    private String contendedTable = "";
    private boolean guardsNextCommit;
    private volatile boolean outdated;

    public ReadSet() {
        this(1);
    }

    /** @param attempt one more than the number of conflicts that the decision has had */
    public ReadSet(int attempt) {
        this.attempt = attempt;
    }

    /** Runs a decision, and returns its change with everything that it has read as preconditions. */
    public <E extends Exception> @Nullable Change decide(Decision<E> decision) throws E {
        Optional<Change> change = track(() -> Optional.ofNullable(decision.decide()));
        return change.map(this::guard).orElse(null);
    }

    /** Adds the reads of {@code reader} to this set. A decision with asynchronous steps calls this for each step. */
    public <T, E extends Exception> T track(Reader<T, E> reader) throws E {
        return runWith(this, reader);
    }

    /**
     * Like {@link #track}, for code that commits its change itself. The first commit of the thread gets the reads as
     * preconditions, and ends the tracking. If one of them does not hold, that commit fails and {@link #isOutdated} is true.
     */
    public <T, E extends Exception> T trackUntilCommit(Reader<T, E> reader) throws E {
        guardsNextCommit = true;
        return track(reader);
    }

    public boolean isOutdated() {
        return outdated;
    }

    /** Submits a change for an implementation of {@link Tables}, as {@link #trackUntilCommit} describes. */
    public static CompletionStage<Tables.Outcome> commit(
            Change change, Function<Change, CompletionStage<Tables.Outcome>> submit) {
        ReadSet current = CURRENT.get();
        if (current == null || !current.guardsNextCommit) {
            return submit.apply(change);
        }
        CURRENT.remove();
        return submit.apply(current.guard(change)).thenCompose(outcome -> {
            if (outcome.applied() || change.ops().stream().anyMatch(op -> current.isBlindConflict(op, outcome))) {
                return CompletableFuture.completedFuture(outcome);
            }
            current.outdated = true;
            return CompletableFuture.failedFuture(new ClusterUnavailableException(
                    "other commands keep changing the same data; nothing was changed; try again"));
        });
    }

    /** Returns whether a write has failed for a version that was not read, which a repetition would expect again. */
    private boolean isBlindConflict(Change.Op op, Tables.Outcome outcome) {
        TableReads table = tables.get(op.table());
        return op.expected() != Change.ANY
                && (op.table() + "/" + op.key()).equals(outcome.conflict())
                && (table == null
                        || !table.reads.contains(new Precondition.Version(op.table(), op.key(), op.expected())));
    }

    /** Reads rows on which the change does not depend. The caller states why a concurrent change of them is harmless. */
    public static <T, E extends Exception> T untracked(Reader<T, E> reader) throws E {
        return runWith(null, reader);
    }

    private static <T, E extends Exception> T runWith(@Nullable ReadSet reads, Reader<T, E> reader) throws E {
        ReadSet outer = CURRENT.get();
        CURRENT.set(reads);
        try {
            return reader.read();
        } finally {
            CURRENT.set(outer);
        }
    }

    /** Returns the change with the reads so far as further preconditions. */
    public Change guard(Change change) {
        Set<Precondition> all = new LinkedHashSet<>(change.preconditions());
        required.forEach(condition -> all.add(relaxed(condition)));
        tables.forEach((name, table) -> {
            if (table.keyChars > MAX_KEY_CHARS_PER_TABLE) {
                all.add(Precondition.Range.of(name, "", RowFilter.ALL, table.atFirstRead));
            } else {
                all.addAll(table.reads);
            }
        });
        // A conditional write already checks its own row.
        change.ops().forEach(op -> all.remove(new Precondition.Version(op.table(), op.key(), op.expected())));
        return change.withPreconditions(List.copyOf(all));
    }

    private Precondition relaxed(Precondition condition) {
        return condition instanceof Precondition.Version row
                        && row.version() != Change.ABSENT
                        && row.table().equals(contendedTable)
                ? new Precondition.Exists(row.table(), row.key())
                : condition;
    }

    /** Returns whether the thread is making a decision. Frequent reads ask this before they build a precondition. */
    public static boolean isTracking() {
        return CURRENT.get() != null;
    }

    /** Adds a precondition to the current decision. */
    public static void require(Precondition condition) {
        ReadSet current = CURRENT.get();
        if (current != null) {
            current.required.add(condition);
        }
    }

    /**
     * Like {@link #require}, but only for the first attempts. It is for a change that a flood of other changes must not
     * prevent, and that a background task completes for the rows that it has missed.
     */
    public static void requireUnlessContended(Precondition condition) {
        ReadSet current = CURRENT.get();
        if (current != null && current.attempt <= UNCONTENDED_ATTEMPTS) {
            current.required.add(condition);
        }
    }

    /**
     * After the first attempts, the rows of this table whose versions were {@linkplain #require required} must only still
     * exist. The conditions of {@link #requireUnlessContended} apply.
     */
    public static void tolerateWritesIfContended(String table) {
        ReadSet current = CURRENT.get();
        if (current != null && current.attempt > UNCONTENDED_ATTEMPTS) {
            current.contendedTable = table;
        }
    }

    /** Records a read for an implementation of {@link Tables}. {@code table} is the immutable table that was read. */
    public static void recordRead(Precondition read, Iterable<Row> table) {
        ReadSet current = CURRENT.get();
        if (current != null) {
            TableReads known = current.tables.computeIfAbsent(read.table(), name -> new TableReads(table));
            if (known.keyChars <= MAX_KEY_CHARS_PER_TABLE && known.reads.add(read)) {
                known.keyChars += read.table().length() + read.key().length();
            }
        }
    }
}

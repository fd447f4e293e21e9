package org.trestle.cluster.state;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.RowFilter;

/**
 * The replicated tables, stored as one immutable map of trees that each change replaces. One thread writes; any thread
 * may read.
 */
final class ReplicatedTableState {
    /** Up to this many writes, comparing each pair of keys is cheaper than building a set. */
    private static final int MAX_PAIRWISE_COMPARED_OPS = 6;

    private final ReplicatedStateMemoryBudget budget;
    private volatile TableMap tables = TableMap.EMPTY;
    private long rows;
    private long bytes;
    private final Map<String, ChangeListenerList<BiConsumer<@Nullable Row, @Nullable Row>>> watchers =
            new ConcurrentHashMap<>();

    /** A changed row. {@code before} is null for a new row, and {@code after} is null for a deleted one. */
    private record Difference(
            String table, @Nullable Row before, @Nullable Row after) {}

    ReplicatedTableState(ReplicatedStateMemoryBudget budget) {
        this.budget = budget;
    }

    Map<String, SortedRows> tables() {
        return tables;
    }

    SortedRows table(String name) {
        return tables.table(name);
    }

    ListenerRegistration watch(String table, BiConsumer<@Nullable Row, @Nullable Row> watcher) {
        return watchers.computeIfAbsent(table, name -> new ChangeListenerList<>())
                .add(watcher);
    }

    StateMachineResult apply(long index, Change change) {
        return apply(index, change, () -> {});
    }

    /** Runs {@code onApplied} if the change is applied, when it is visible and before watchers are notified. */
    StateMachineResult apply(long index, Change change, Runnable onApplied) {
        StateMachineResult refusal = refusal(index, change);
        if (refusal != null) {
            return refusal;
        }
        return apply(index, List.of(change).iterator(), onApplied);
    }

    /**
     * Applies several changes as one atomic update. The changes must be unconditional, and no two of them may write the
     * same row.
     */
    StateMachineResult apply(long index, Iterator<Change> changes) {
        return apply(index, changes, () -> {});
    }

    private StateMachineResult apply(long index, Iterator<Change> changes, Runnable onApplied) {
        TableMap next = tables;
        List<Difference> differences = new ArrayList<>();
        while (changes.hasNext()) {
            for (Change.Op op : changes.next().ops()) {
                next = write(index, op, next, differences);
            }
        }
        long rowsAfter = rows;
        long bytesAfter = bytes;
        for (Difference difference : differences) {
            rowsAfter += rows(difference);
            bytesAfter += bytes(difference);
        }
        if (next.size() > StateLimits.TABLES) {
            return new StateMachineResult(
                    StateMachineResult.Status.REJECTED, index, "there are " + StateLimits.TABLES + " tables already");
        }
        if (rowsAfter > StateLimits.ROWS || bytesAfter > StateLimits.ROWS_BYTES) {
            return new StateMachineResult(StateMachineResult.Status.FULL, index, "the tables are full");
        }
        String full = full(differences, next);
        if (full != null) {
            return new StateMachineResult(StateMachineResult.Status.FULL, index, full);
        }
        differences.forEach(difference -> budget.add(difference.table, weight(difference)));
        rows = rowsAfter;
        bytes = bytesAfter;
        tables = next;
        onApplied.run();
        differences.forEach(this::notifyWatchers);
        return StateMachineResult.of(StateMachineResult.Status.APPLIED, index);
    }

    private static TableMap write(long index, Change.Op op, TableMap tables, List<Difference> differences) {
        SortedRows table = tables.table(op.table());
        Row before = table.get(op.key());
        Row after = op.delete() ? null : new Row(op.table(), op.key(), op.value(), index);
        if (before == null && after == null) {
            return tables;
        }
        differences.add(new Difference(op.table(), before, after));
        return tables.with(op.table(), after == null ? table.without(op.key()) : table.with(after));
    }

    /**
     * Returns why the replicated state has no room for these row changes, or null if they fit. {@code next} contains
     * the tables with the changes applied.
     */
    private @Nullable String full(List<Difference> differences, Map<String, SortedRows> next) {
        if (!budget.limited()) {
            return null;
        }
        EnumMap<StateQuotaCategory, Long> growth = new EnumMap<>(StateQuotaCategory.class);
        for (Difference difference : differences) {
            if (budget.isAlwaysAdmitted(difference.table)) {
                continue;
            }
            StateQuotaCategory share = budget.shareOf(difference.table);
            long weight = weight(difference);
            // Growth of an existing account's row is not counted, so that a password can be changed even if the state
            // is full.
            if (share != StateQuotaCategory.ACCOUNTS || difference.before == null || weight < 0) {
                growth.merge(share, weight, Long::sum);
            }
            if (weight > 0 && budget.isPerAccount(difference.table)) {
                String account = account(difference);
                String full = budget.refusal(account, accountBytes(account, next));
                if (full != null) {
                    return full;
                }
            }
        }
        for (Map.Entry<StateQuotaCategory, Long> share : growth.entrySet()) {
            String full = budget.refusal(share.getKey(), share.getValue());
            if (full != null) {
                return full;
            }
        }
        return null;
    }

    /**
     * Returns the account that owns a row. The key of such a row is the account name, optionally followed by a slash
     * and a suffix.
     */
    private static String account(Difference difference) {
        Row row = difference.after == null ? difference.before : difference.after;
        String key = row == null ? "" : row.key();
        int slash = key.indexOf('/');
        return slash < 0 ? key : key.substring(0, slash);
    }

    private long accountBytes(String account, Map<String, SortedRows> tables) {
        long bytes = 0;
        for (Map.Entry<String, SortedRows> table : tables.entrySet()) {
            if (budget.isPerAccount(table.getKey())) {
                Row own = table.getValue().get(account);
                bytes += own == null ? 0 : StateHeapEstimator.of(own);
                for (Row row : table.getValue().list(account + '/')) {
                    bytes += StateHeapEstimator.of(row);
                }
            }
        }
        return bytes;
    }

    static void checkDistinct(Change change) {
        List<Change.Op> ops = change.ops();
        if (ops.size() <= MAX_PAIRWISE_COMPARED_OPS && !writesAKeyTwice(ops)) {
            return;
        }
        Set<List<String>> seen = new HashSet<>();
        for (Change.Op op : ops) {
            if (!seen.add(List.of(op.table(), op.key()))) {
                throw new IllegalArgumentException("two writes of one row: " + op.table() + "/" + op.key());
            }
        }
    }

    private static boolean writesAKeyTwice(List<Change.Op> ops) {
        for (int i = 1; i < ops.size(); i++) {
            for (int earlier = 0; earlier < i; earlier++) {
                if (ops.get(i).key().equals(ops.get(earlier).key())) {
                    return true;
                }
            }
        }
        return false;
    }

    private @Nullable StateMachineResult refusal(long index, Change change) {
        try {
            checkDistinct(change);
        } catch (IllegalArgumentException ambiguous) {
            return new StateMachineResult(
                    StateMachineResult.Status.REJECTED, index, String.valueOf(ambiguous.getMessage()));
        }
        for (Change.Op op : change.ops()) {
            if (op.expected() != Change.ANY) {
                Row row = table(op.table()).get(op.key());
                long version = row == null ? Change.ABSENT : row.version();
                if (op.expected() == Change.EARLIER_NUMBER ? !isLater(op.value(), row) : version != op.expected()) {
                    return new StateMachineResult(
                            StateMachineResult.Status.CONFLICT, index, op.table() + "/" + op.key());
                }
            }
        }
        for (Precondition condition : change.preconditions()) {
            if (!holds(condition)) {
                return new StateMachineResult(
                        StateMachineResult.Status.CONFLICT, index, condition.table() + "/" + condition.key());
            }
        }
        return null;
    }

    private boolean holds(Precondition condition) {
        SortedRows table = table(condition.table());
        String key = condition.key();
        return switch (condition) {
            case Precondition.Count bounds -> {
                int count = key.isEmpty() && bounds.filter() instanceof RowFilter.All
                        ? table.size()
                        : Precondition.Range.of(bounds.table(), key, bounds.filter(), table.list(key))
                                .count();
                yield count >= bounds.min() && count <= bounds.max();
            }
            case Precondition.Range range ->
                range.equals(Precondition.Range.of(range.table(), key, range.filter(), table.list(key)));
            case Precondition.Version version ->
                version.equals(Precondition.Version.of(version.table(), key, table.get(key)));
            case Precondition.NumberReached reached -> reached.holdsFor(table.get(key));
            case Precondition.Exists _ -> table.get(key) != null;
        };
    }

    private static boolean isLater(byte[] number, @Nullable Row row) {
        if (row == null || row.value().length != Integer.BYTES) {
            return true;
        }
        return number.length == Integer.BYTES
                && ByteBuffer.wrap(number).getInt()
                                - ByteBuffer.wrap(row.value()).getInt()
                        > 0;
    }

    /** Replaces the content. The returned task notifies watchers of the differences. */
    Runnable replace(Map<String, SortedRows> content) {
        Map<String, SortedRows> old = tables;
        List<Difference> differences = new ArrayList<>();
        Set<String> names = new TreeSet<>(old.keySet());
        names.addAll(content.keySet());
        for (String name : names) {
            SortedRows before = old.getOrDefault(name, SortedRows.EMPTY);
            SortedRows after = content.getOrDefault(name, SortedRows.EMPTY);
            before.each(row -> {
                if (after.get(row.key()) == null) {
                    differences.add(new Difference(name, row, null));
                }
            });
            after.each(row -> {
                Row former = before.get(row.key());
                if (former == null || !same(former, row)) {
                    differences.add(new Difference(name, former, row));
                }
            });
        }
        rows = content.values().stream().mapToLong(SortedRows::size).sum();
        bytes += differences.stream().mapToLong(ReplicatedTableState::bytes).sum();
        differences.forEach(difference -> budget.add(difference.table, weight(difference)));
        tables = TableMap.of(content);
        return () -> differences.forEach(this::notifyWatchers);
    }

    private static boolean same(Row before, Row after) {
        return before.version() == after.version() && Arrays.equals(before.value(), after.value());
    }

    private void notifyWatchers(Difference difference) {
        ChangeListenerList<BiConsumer<@Nullable Row, @Nullable Row>> listeners = watchers.get(difference.table);
        if (listeners != null) {
            listeners.notifyEach(watcher -> watcher.accept(difference.before, difference.after));
        }
    }

    private static long rows(Difference difference) {
        return (difference.after == null ? 0L : 1L) - (difference.before == null ? 0L : 1L);
    }

    private static long bytes(Difference difference) {
        return bytes(difference.after) - bytes(difference.before);
    }

    private static long weight(Difference difference) {
        return (difference.after == null ? 0L : StateHeapEstimator.of(difference.after))
                - (difference.before == null ? 0L : StateHeapEstimator.of(difference.before));
    }

    private static long bytes(@Nullable Row row) {
        return row == null ? 0L : (long) row.key().length() + row.value().length;
    }
}

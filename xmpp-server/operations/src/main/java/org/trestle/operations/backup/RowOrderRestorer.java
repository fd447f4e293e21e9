package org.trestle.operations.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.backup.BackupRule.Order.ArchiveOrder;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Gives restored offline messages and room histories their former order. Clients get these rows in the order of their versions,
 * but a restore writes many rows with one version. Where that changes the order of an owner's rows, they are written again,
 * one after another. This can be repeated. Its methods block.
 */
final class RowOrderRestorer {
    private static final int MAX_ROWS_IN_FLIGHT = 2_000;
    private static final int MAX_BYTES_IN_FLIGHT = 2 << 20;

    private final Map<String, BackupRule.Order> orders;
    private final Tables tables;
    private final long earlierIndex;
    private final ArchiveOrder archives;

    /** For each owner whose order is wrong, the current rows that remain to be written, in the right order. */
    private final List<Iterator<Row>> pending = new ArrayList<>();

    /** @param earlierIndex a log index before the restore. The rows of an owner who has an older one stay as they are. */
    RowOrderRestorer(BackupRules rules, Tables tables, long earlierIndex, ArchiveOrder archives) {
        this.orders = rules.orders();
        this.tables = tables;
        this.earlierIndex = earlierIndex;
        this.archives = archives;
    }

    void restore(BackupReader backup) throws ConsoleException, IOException {
        Set<String> left = new HashSet<>(orders.keySet());
        left.removeIf(table -> tables.size(table) == 0);
        while (!left.isEmpty() && !backup.table().isEmpty()) {
            BackupRule.Order rule = left.remove(backup.table()) ? orders.get(backup.table()) : null;
            List<Row> ofOwner = new ArrayList<>();
            for (Row row = backup.next(); row != null; row = backup.next()) {
                if (!ofOwner.isEmpty() && !owner(row).equals(owner(ofOwner.getFirst()))) {
                    compare(ofOwner, backup.hasRowOrder());
                    ofOwner.clear();
                }
                if (rule != null && rule.isOrdered(row)) {
                    ofOwner.add(row);
                }
            }
            compare(ofOwner, backup.hasRowOrder());
        }
        while (!pending.isEmpty()) {
            writeNextOfEach();
        }
    }

    private static String owner(Row row) {
        return row.key().substring(0, Math.max(0, row.key().indexOf('/')));
    }

    private void compare(List<Row> saved, boolean hasVersions) throws ConsoleException {
        if (saved.size() < 2) {
            return;
        }
        String owner = owner(saved.getFirst());
        String table = saved.getFirst().table();
        BackupRule.Order rule = Objects.requireNonNull(orders.get(table));
        Comparator<Row> order = rule.order();
        List<Row> current = tables.rows(table, owner + "/").stream()
                .filter(rule::isOrdered)
                .sorted(order)
                .toList();
        if (current.size() < 2 || current.getFirst().version() <= earlierIndex) {
            return;
        }
        Map<String, Row> byKey = new HashMap<>();
        current.forEach(row -> byKey.put(row.key(), row));
        List<Row> wanted = new ArrayList<>();
        for (Row row :
                hasVersions ? saved.stream().sorted(order).toList() : rule.inProbableOrder(owner, saved, archives)) {
            Row restored = byKey.get(row.key());
            if (restored != null && Arrays.equals(restored.value(), rule.restoredValue(row))) {
                wanted.add(restored);
            }
        }
        // A message that has arrived meanwhile would be overtaken, and a room would broadcast it again if it were
        // written too.
        if (wanted.size() == current.size() && !keys(wanted).equals(keys(current))) {
            pending.add(wanted.iterator());
        }
    }

    private static List<String> keys(List<Row> rows) {
        return rows.stream().map(Row::key).toList();
    }

    /** Writes one row of every owner, so that the number of round trips does not grow with the number of owners. */
    private void writeNextOfEach() throws ConsoleException {
        List<Row> batch = new ArrayList<>();
        long bytes = 0;
        for (Iterator<Row> rows : pending) {
            batch.add(rows.next());
            bytes += batch.getLast().value().length;
            if (batch.size() == MAX_ROWS_IN_FLIGHT || bytes >= MAX_BYTES_IN_FLIGHT) {
                write(batch);
                batch.clear();
                bytes = 0;
            }
        }
        write(batch);
        pending.removeIf(rows -> !rows.hasNext());
    }

    /** A write is rejected if its message has been delivered or replaced meanwhile, and is then unnecessary. */
    private void write(List<Row> rows) throws ConsoleException {
        List<CompletionStage<Tables.Outcome>> commits = new ArrayList<>();
        tables.batch(() -> rows.forEach(row -> commits.add(tables.commit(Change.of()
                .put(row.table(), row.key(), row.value(), row.version())
                .build()))));
        tables.expedite();
        for (CompletionStage<Tables.Outcome> commit : commits) {
            Await.done(commit, Await.CHANGE_TIMEOUT);
        }
    }
}

package org.trestle.operations.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.state.StateHeapEstimator;
import org.trestle.operations.migration.OlderBackupGaps;

/**
 * A summary of the content of a backup.
 *
 * @param rows the number of rows in each table, and of the operators with each role
 * @param domains the XMPP domains
 * @param memory the memory that the tables occupy in a node, in bytes
 * @param sections the number of items in each {@link BackupSection}
 * @param owners the accounts and rooms that have data outside the tables; empty unless the backup was read from a file
 * @param missing a description of each item that could not be read when the backup was written
 * @param gaps what the release that wrote the backup did not save
 */
record BackupSummary(
        BackupManifest contents,
        Map<String, Integer> rows,
        List<String> domains,
        long memory,
        Map<String, Long> sections,
        Set<String> owners,
        List<String> missing,
        OlderBackupGaps gaps) {
    private static final String DOMAINS = "domains";

    private static final String OPERATORS = "operators";

    /** Maps each category that a backup summary counts to its key in {@link #rows}. */
    private static final Map<String, String> COUNTED = counted();

    private static Map<String, String> counted() {
        Map<String, String> counted = new LinkedHashMap<>();
        counted.put("users", BackupTables.ACCOUNTS);
        counted.put("callBridges", "callbridges");
        counted.put("administrators", keyOf(Operator.Role.ADMIN));
        counted.put("auditors", keyOf(Operator.Role.AUDIT));
        counted.put("apiAccounts", keyOf(Operator.Role.API));
        counted.put("rosters", "of-account.rosters");
        counted.put("waitingMessages", "of-account.offline");
        counted.put("turnUsers", "turn-users");
        return counted;
    }

    private static String keyOf(Operator.@Nullable Role role) {
        return OPERATORS + " " + role;
    }

    private static void countOperator(Row operator, Map<String, Integer> rows) {
        rows.merge(keyOf(OperatorAccountStore.roleIn(operator)), 1, Integer::sum);
    }

    /** Summarizes the tables that were just written. */
    static BackupSummary of(
            BackupManifest contents, TablesSnapshot tables, Map<String, Long> sections, List<String> missing) {
        Map<String, Integer> rows = new TreeMap<>();
        tables.names().forEach(table -> rows.put(table, tables.size(table)));
        tables.rows(OPERATORS).forEachRemaining(row -> countOperator(row, rows));
        List<String> domains = new ArrayList<>();
        tables.rows(DOMAINS).forEachRemaining(row -> domains.add(row.key()));
        return new BackupSummary(
                contents,
                rows,
                domains,
                0,
                sections,
                Set.of(),
                missing,
                new OlderBackupGaps(contents.version(), RollbackPreview::list));
    }

    static BackupSummary of(BackupReader backup) throws IOException {
        Map<String, Integer> rows = new TreeMap<>();
        List<String> domains = new ArrayList<>();
        Set<String> owners = new HashSet<>();
        OlderBackupGaps gaps = new OlderBackupGaps(backup.contents().version(), RollbackPreview::list);
        long memory = 0;
        while (!backup.table().isEmpty()) {
            String table = backup.table();
            int count = 0;
            for (Row row = backup.next(); row != null; row = backup.next()) {
                count++;
                gaps.add(row);
                memory += StateHeapEstimator.of(row);
                if (table.equals(DOMAINS)) {
                    domains.add(row.key());
                } else if (table.equals(OPERATORS)) {
                    countOperator(row, rows);
                } else if (table.equals(BackupTables.UPLOADS)) {
                    owners.add(BackupTables.owner(row));
                }
            }
            rows.put(table, count);
        }
        Map<String, Long> sections = new TreeMap<>();
        List<String> missing = new ArrayList<>();
        for (String name = backup.nextSection(); !name.isEmpty(); name = backup.nextSection()) {
            boolean listsMissing = name.equals(BackupWriter.MISSING_ITEMS);
            long items = 0;
            for (BackupSection.Entry entry = backup.nextEntry(); entry != null; entry = backup.nextEntry()) {
                if (listsMissing) {
                    missing.add(new String(entry.content(), StandardCharsets.UTF_8));
                } else {
                    items += entry.items();
                    owners.add(entry.owner());
                }
            }
            if (!listsMissing) {
                sections.put(name, items);
            }
        }
        return new BackupSummary(backup.contents(), rows, domains, memory, sections, owners, missing, gaps);
    }

    /** Returns the names of the tables that have rows. */
    List<String> tables() {
        return rows.keySet().stream()
                .filter(name -> rows.getOrDefault(name, 0) > 0 && !name.startsWith(OPERATORS + " "))
                .toList();
    }

    /** Returns the counts by their JSON field names. */
    Map<String, Integer> counts() {
        Map<String, Integer> counts = new LinkedHashMap<>();
        COUNTED.forEach((name, table) -> counts.put(name, rows.getOrDefault(table, 0)));
        sections.forEach((name, items) -> counts.put(name, (int) Math.min(items, Integer.MAX_VALUE)));
        return counts;
    }

    /** Returns a text such as {@code 12 users, 3 call bridges}, omitting zero counts. */
    String describe() {
        List<String> describe = new ArrayList<>();
        counts().forEach((name, count) -> {
            String what = name.replaceAll("([A-Z])", " $1")
                    .toLowerCase(java.util.Locale.ROOT)
                    .replace("turn", "TURN")
                    .replace("api ", "API ");
            if (count > 0) {
                describe.add(count + " " + (count == 1 ? what.substring(0, what.length() - 1) : what));
            }
        });
        return describe.isEmpty() ? "no users and no call bridges" : String.join(", ", describe);
    }
}

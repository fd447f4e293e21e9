package org.trestle.node.backup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.xmpp.feature.muc.maintenance.RoomBackup;

/** Summarizes the changes that a rollback would make, so that the operator can confirm them. */
final class RollbackPreview {
    /** The maximum number of names listed per category. */
    private static final int MAX_LISTED_NAMES = 5;

    private static final Map<String, String> KINDS = kinds();
    private static final String OTHERS = "other settings";

    private final TablesSnapshot now;
    private final Map<String, Counts> counts = new LinkedHashMap<>();

    private static Map<String, String> kinds() {
        Map<String, String> kinds = new LinkedHashMap<>();
        kinds.put(BackupTables.ACCOUNTS, "users");
        kinds.put("callbridges", "call bridges");
        kinds.put("operators", "administrators");
        kinds.put("domains", "domains");
        kinds.put("of-account.rosters", "rosters");
        kinds.put(RoomBackup.ROOMS, "persistent rooms");
        kinds.put("turn-users", "TURN users");
        kinds.put("turn-keys", "TURN keys");
        return kinds;
    }

    private static final class Counts {
        private final List<String> removedNames = new ArrayList<>();
        private int removed;
        private int restored;
        private int changed;

        String describe() {
            List<String> describe = new ArrayList<>();
            if (removed > 0) {
                describe.add(removed + " removed (" + String.join(", ", removedNames)
                        + (removed > removedNames.size() ? ", …" : "") + ")");
            }
            if (restored > 0) {
                describe.add(restored + " restored");
            }
            if (changed > 0) {
                describe.add(changed + " changed back");
            }
            return String.join(", ", describe);
        }
    }

    RollbackPreview(TablesSnapshot now) {
        this.now = now;
        KINDS.values().forEach(kind -> counts.put(kind, new Counts()));
        counts.put(OTHERS, new Counts());
    }

    void count(Change.Op op) {
        if (BackupTables.isPreservedOnRollback(op.table())
                && BackupTables.owner(op.table(), op.key()).isEmpty()) {
            // Do not count tombstones and room history. They change only together with their account or room, which is
            // counted.
            return;
        }
        Counts kind = counts.computeIfAbsent(KINDS.getOrDefault(op.table(), OTHERS), none -> new Counts());
        if (op.delete()) {
            kind.removed++;
            if (kind.removedNames.size() < MAX_LISTED_NAMES) {
                kind.removedNames.add(op.key());
            }
        } else if (now.get(op.table(), op.key()) == null) {
            kind.restored++;
        } else {
            kind.changed++;
        }
    }

    /** Returns whether data that an operator or user entered would be deleted. */
    boolean losesData() {
        return counts.entrySet().stream()
                .anyMatch(kind -> kind.getValue().removed > 0 && !kind.getKey().equals(OTHERS));
    }

    boolean isEmpty() {
        return describe().isEmpty();
    }

    /** Returns a text such as {@code users: 2 removed (a@x, b@x), 1 restored; call bridges: 1 changed back}. */
    String describe() {
        List<String> describe = new ArrayList<>();
        counts.forEach((kind, count) -> {
            String text = count.describe();
            if (!text.isEmpty()) {
                describe.add(kind + ": " + text);
            }
        });
        return String.join("; ", describe);
    }
}

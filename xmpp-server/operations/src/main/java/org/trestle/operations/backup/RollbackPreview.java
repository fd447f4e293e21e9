package org.trestle.operations.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.shell.ConsoleException;

/** Summarizes the changes that a rollback would make, so that the operator can confirm them. */
final class RollbackPreview {
    /** The maximum number of names listed per category. */
    private static final int MAX_LISTED_NAMES = 5;

    private static final Map<String, String> KINDS = kinds();
    private static final String OTHERS = "other settings";

    /** The tables of settings that belong to something else. Unlike those in {@link #KINDS}, their rows count as no loss of data. */
    private static final Map<String, String> DETAILS = Map.ofEntries(
            Map.entry("callbridge-grants", "grants of call bridges"),
            Map.entry("callbridge-handover", "handover settings of call bridges"),
            Map.entry("callbridge-pools", "pool settings of call bridges"),
            Map.entry("callbridge-grace", "grace periods of call bridges"),
            Map.entry("operators.ssh", "SSH access of operators"),
            Map.entry(SavedAccountRows.STATUS_TABLE, "statuses of users"),
            Map.entry("of-account.blocking", "block lists"),
            Map.entry("of-account.archive-preferences", "archive preferences"),
            Map.entry("of-account.oidc-link", "links to the OpenID provider"),
            Map.entry("of-account.ldap-entry", "links to the LDAP directory"),
            Map.entry("ldap-sources", "LDAP directories"),
            Map.entry("room-services", "room services"),
            Map.entry("turn-servers", "external TURN servers"),
            Map.entry("join-page-images", "pictures of the join page"));

    /** The tables that change only together with a row that is counted. */
    private static final Set<String> DERIVED = Set.of("space-addresses", "of-account.other-form");

    /** The groups are counted by their names, so a row of this table matters only if it changes. */
    private static final String GROUPS = "groups";

    private final BackupRules rules;
    private final TablesSnapshot now;
    private final Map<String, Counts> counts = new LinkedHashMap<>();

    private final Set<String> removedOwners = new HashSet<>();
    private final Set<String> replacedRooms = new HashSet<>();
    private final List<String> restoredAccounts = new ArrayList<>();
    private final Set<String> replacedAccounts = new TreeSet<>();
    private final Set<String> unidentifiedAccounts = new TreeSet<>();
    private final List<Change.Op> settings = new ArrayList<>();

    private static Map<String, String> kinds() {
        Map<String, String> kinds = new LinkedHashMap<>();
        kinds.put(BackupTables.ACCOUNTS, "users");
        kinds.put("callbridges", "call bridges");
        kinds.put(GatewayStore.TABLE, "components");
        kinds.put("operators", "operators");
        kinds.put("domains", "domains");
        kinds.put("of-account.rosters", "rosters");
        kinds.put(BackupTables.ROOMS, "persistent rooms");
        kinds.put("group-names", "groups");
        kinds.put("of-account.groups", "group memberships");
        kinds.put("spaces", "spaces");
        kinds.put("turn-users", "TURN users");
        kinds.put("turn-keys", "TURN keys");
        return kinds;
    }

    private static final class Counts {
        private final List<String> removedNames = new ArrayList<>();
        private int removed;
        private int restored;
        private int changed;

        String describe(Set<String> replaced) {
            List<String> describe = new ArrayList<>();
            if (removed > 0) {
                describe.add(removed + " removed (" + String.join(", ", removedNames)
                        + (removed > removedNames.size() ? ", …" : "") + ")");
            }
            if (!replaced.isEmpty()) {
                describe.add(
                        replaced.size() + " replaced by another account of the same name (" + list(replaced) + ")");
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

    /** Compares the tables with a backup. The parameters are those of {@link BackupDiff}. */
    static RollbackPreview of(
            BackupRules rules, TablesSnapshot now, BackupFile file, boolean running, Predicate<String> guests)
            throws ConsoleException, IOException {
        return of(rules, now, file, running, guests, List::of);
    }

    /** Compares the tables with a backup, and counts the writes that {@code filter} returns for each difference. */
    static RollbackPreview of(
            BackupRules rules,
            TablesSnapshot now,
            BackupFile file,
            boolean running,
            Predicate<String> guests,
            Function<Change.Op, List<Change.Op>> filter)
            throws ConsoleException, IOException {
        RollbackPreview preview = new RollbackPreview(rules, now);
        Consumer<Change.Op> count = op -> filter.apply(op).forEach(preview::count);
        return file.read(backup -> {
            BackupDiff differences = new BackupDiff(rules, now, running, guests, count::accept);
            differences.find(backup);
            differences.occupiedRooms().forEach(count);
            return preview;
        });
    }

    RollbackPreview(BackupRules rules, TablesSnapshot now) {
        this.rules = rules;
        this.now = now;
        KINDS.values().forEach(kind -> counts.put(kind, new Counts()));
        new TreeSet<>(DETAILS.values()).forEach(kind -> counts.put(kind, new Counts()));
        counts.put(OTHERS, new Counts());
    }

    void count(Change.Op op) {
        if (BackupTables.isPreservedOnRollback(now.catalog(), op.table())
                && BackupTables.owner(op.table(), op.key()).isEmpty()) {
            // Do not count tombstones and room history. They change only together with their account or room, which is
            // counted.
            return;
        }
        tally(op, now.get(op.table(), op.key()));
        if (op.table().equals(BackupTables.ACCOUNTS) || op.table().equals(BackupTables.ROOMS)) {
            compareOwner(op);
        } else if (!KINDS.containsKey(op.table())
                && BackupTables.owner(op.table(), op.key()).isEmpty()
                && !rules.isRoomTable(op.table())) {
            settings.add(op);
        }
    }

    private void tally(Change.Op op, @Nullable Row current) {
        boolean isGroup = op.table().equals(GROUPS);
        if (DERIVED.contains(op.table()) || (isGroup && (op.delete() || current == null))) {
            return;
        }
        String label = isGroup ? GROUPS : KINDS.getOrDefault(op.table(), DETAILS.getOrDefault(op.table(), OTHERS));
        Counts kind = Objects.requireNonNull(counts.get(label));
        if (op.delete()) {
            kind.removed++;
            if (kind.removedNames.size() < MAX_LISTED_NAMES) {
                kind.removedNames.add(label.equals(OTHERS) ? op.key() + " in " + op.table() : nameOf(op, current));
            }
        } else if (current == null) {
            kind.restored++;
        } else {
            kind.changed++;
        }
    }

    private String nameOf(Change.Op op, @Nullable Row current) {
        BackupRule.Access rule = rules.accessOf(op.table());
        return current != null && rule != null ? rule.displayName(current) : op.key();
    }

    /** Determines what a write to the row of an account or a room means for its stored data. */
    private void compareOwner(Change.Op op) {
        Row current = now.get(op.table(), op.key());
        Row saved = new Row(op.table(), op.key(), op.value(), 0);
        if (op.delete()) {
            removedOwners.add(op.key());
        } else if (op.table().equals(BackupTables.ROOMS)) {
            if (current != null && !rules.isSameRoom(current, saved)) {
                replacedRooms.add(op.key());
            }
        } else if (current == null) {
            restoredAccounts.add(op.key());
        } else if (AccountIdentity.hasEnded(current, saved)) {
            replace(op.key());
        } else if (AccountIdentity.of(current) == AccountIdentity.NONE) {
            unidentifiedAccounts.add(op.key());
        }
    }

    /** Records that an account whose row changes is not the account of that name in the backup. */
    void replace(String account) {
        unidentifiedAccounts.remove(account);
        replacedAccounts.add(account);
        Objects.requireNonNull(counts.get(KINDS.get(BackupTables.ACCOUNTS))).changed--;
    }

    /** Returns the accounts whose names belong to other accounts in the backup. */
    Set<String> replacedAccounts() {
        return replacedAccounts;
    }

    /** Returns the accounts that only the backup has. */
    List<String> restoredAccounts() {
        return restoredAccounts;
    }

    /** Returns the accounts that differ from the backup, and have no {@link AccountIdentity} on either side. */
    Set<String> unidentifiedAccounts() {
        return unidentifiedAccounts;
    }

    /** Returns the accounts and rooms whose stored data is deleted. */
    Set<String> endedOwners() {
        Set<String> ended = new HashSet<>(removedOwners);
        ended.addAll(replacedAccounts);
        ended.addAll(replacedRooms);
        return ended;
    }

    /** Returns the writes to settings of the whole cluster. */
    List<Change.Op> settings() {
        return settings;
    }

    /** Returns the first few names, separated by commas. */
    static String list(Set<String> names) {
        return names.stream().limit(MAX_LISTED_NAMES).collect(Collectors.joining(", "))
                + (names.size() > MAX_LISTED_NAMES ? ", …" : "");
    }

    /** Returns whether data that an operator or user entered would be deleted. */
    boolean losesData() {
        return !replacedAccounts.isEmpty()
                || counts.entrySet().stream()
                        .anyMatch(kind -> kind.getValue().removed > 0 && KINDS.containsValue(kind.getKey()));
    }

    boolean isEmpty() {
        return describe().isEmpty();
    }

    /** Returns a text such as {@code users: 2 removed (a@x, b@x), 1 restored; call bridges: 1 changed back}. */
    String describe() {
        List<String> describe = new ArrayList<>();
        counts.forEach((kind, count) -> {
            String text = count.describe(kind.equals(KINDS.get(BackupTables.ACCOUNTS)) ? replacedAccounts : Set.of());
            if (!text.isEmpty()) {
                describe.add(kind + ": " + text);
            }
        });
        return String.join("; ", describe);
    }
}

package org.trestle.operations.backup;

import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.AccessKind;
import org.trestle.admin.backup.BackupRule;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.AccountStatus;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.DismissalStore;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;

/**
 * Keeps a rollback from undoing a lockout, such as a disabled account, a replaced password or a deleted operator, unless the
 * operator has selected it. It records the lockouts that remain, and the access that returns. One instance filters the writes
 * of one {@link BackupDiff}, in their order, which begins with the accounts.
 */
final class LockoutFilter {
    static final String OPTION = RestoredAccess.OPTION;

    private static final String OPERATORS = "operators";
    private static final String CALL_BRIDGES = "callbridges";
    private static final String JITSI_TOKENS = "jitsi-tokens";

    /** The name that selects the TURN keys. They stay or return together, because each one retires the one before it. */
    private static final String TURN_KEYS = "turn-keys";

    /** The tables in which each row is a credential or a privilege of the holder that its key names. */
    private static final Map<String, AccessKind> CREDENTIAL_TABLES = Map.ofEntries(
            Map.entry(OPERATORS, AccessKind.OPERATOR),
            Map.entry("operators.ssh", AccessKind.SSH),
            Map.entry(CALL_BRIDGES, AccessKind.CALL_BRIDGE),
            Map.entry("callbridge-grants", AccessKind.CALL_BRIDGE_GRANT),
            Map.entry(GatewayStore.TABLE, AccessKind.GATEWAY),
            Map.entry("turn-users", AccessKind.TURN_USER),
            Map.entry(JITSI_TOKENS, AccessKind.JITSI_TOKEN));

    /** The releases before 1.8.0, which recorded no dismissals. */
    private static final Pattern WITHOUT_DISMISSALS = Pattern.compile("(0\\.\\d+|1\\.[0-7])\\.\\d.*");

    private static final AccountStatus DISABLED = new AccountStatus(true, null);

    private final BackupRules rules;
    private final TablesSnapshot now;
    private final boolean knowsDismissals;
    private final Instant time;
    private final RestoredAccess selected;
    private final Set<String> replacedAccounts;

    private final AccessChanges remaining = new AccessChanges();
    private final AccessChanges returning = new AccessChanges();
    private final Set<String> usedNames = new HashSet<>();
    private final Set<String> restoredAccounts = new HashSet<>();
    private final Set<String> dismissedAccounts = new HashSet<>();
    private final Set<String> removedAccounts = new HashSet<>();
    private final Set<String> keptPasswords = new HashSet<>();
    private final Set<String> keptDeletions = new HashSet<>();
    private final Set<String> loggedOut = new TreeSet<>();

    /**
     * @param option the value of {@link #OPTION}, or null
     * @param replacedAccounts the accounts that are known to be other ones than those of their names in the backup
     */
    LockoutFilter(
            BackupRules rules,
            TablesSnapshot now,
            BackupManifest backup,
            Instant time,
            @Nullable String option,
            Set<String> replacedAccounts) {
        this.knowsDismissals = !WITHOUT_DISMISSALS.matcher(backup.version()).matches();
        this.rules = rules;
        this.now = now;
        this.time = time;
        this.replacedAccounts = replacedAccounts;
        this.selected = RestoredAccess.of(option);
    }

    /** Returns the writes that take the place of a write which would make a row equal to the backup. */
    List<Change.Op> apply(Change.Op op) {
        Row current = now.get(op.table(), op.key());
        Row saved = op.delete() ? null : new Row(op.table(), op.key(), op.value(), 0);
        if (op.table().equals(SavedAccountRows.STATUS_TABLE)) {
            return status(op, SavedAccountRows.status(current), SavedAccountRows.status(saved));
        }
        if (SavedAccountRows.PASSWORD_TABLES.contains(op.table())) {
            return keptPasswords.contains(op.key()) ? List.of() : List.of(op);
        }
        if (op.table().equals(TURN_KEYS) || op.table().equals("." + TURN_KEYS)) {
            return !hasTurnKeys() || isLifted(AccessKind.TURN_KEY, TURN_KEYS) ? List.of(op) : List.of();
        }
        if (op.table().equals(DeletedAccountTombstones.TABLE)) {
            return keptDeletions.contains(op.key()) ? List.of() : List.of(op);
        }
        if (saved == null) {
            if (op.table().equals(BackupTables.ACCOUNTS)) {
                removedAccounts.add(op.key());
            }
            return List.of(op);
        }
        AccessKind credential = CREDENTIAL_TABLES.get(op.table());
        if (credential != null) {
            return credential(op, credential, current);
        }
        if (op.table().equals(BackupTables.ACCOUNTS)) {
            return account(op, current, saved);
        }
        BackupRule.Access rule = rules.accessOf(op.table());
        // An account that returns is reported itself, and not again for each of its rights.
        return rule == null || restoredAccounts.contains(op.key()) ? List.of(op) : grants(rule, op, current, saved);
    }

    /** Records a lockout, and returns whether the operator has asked to lift it. */
    private boolean isLifted(AccessKind kind, String name) {
        boolean lifted = selected.includes(name);
        usedNames.add(name);
        (lifted ? returning : remaining).add(kind, name);
        return lifted;
    }

    private boolean hasTurnKeys() {
        return now.size(TURN_KEYS) + now.size("." + TURN_KEYS) > 0;
    }

    /**
     * A deleted user returns, because undoing a deletion is the purpose of a rollback. The role does not return with it, and the
     * account is disabled if it was, or may have been, at its deletion.
     */
    private List<Change.Op> deletedAccount(Change.Op op, Row saved) {
        String jid = op.key();
        restoredAccounts.add(jid);
        Change.Op account = !SavedAccountRows.isAdmin(saved) || isLifted(AccessKind.ADMIN_ROLE, jid)
                ? op
                : put(op, SavedAccountRows.withRole(saved, false));
        if (knowsDismissals && !DismissalStore.contains(now, saved)) {
            returning.add(AccessKind.DELETED_USER, jid);
        } else if (!isLifted(dismissal(), jid)) {
            dismissedAccounts.add(jid);
            return List.of(account, SavedAccountRows.write(jid, DISABLED));
        }
        return List.of(account);
    }

    private AccessKind dismissal() {
        return knowsDismissals ? AccessKind.DISABLED_USER : AccessKind.POSSIBLY_DISABLED_USER;
    }

    private List<Change.Op> account(Change.Op op, @Nullable Row current, Row saved) {
        String jid = op.key();
        if (!SavedAccountRows.isReadable(saved)) {
            return List.of(op);
        }
        boolean admin = SavedAccountRows.isAdmin(saved);
        if (current == null || AccountIdentity.hasEnded(current, saved) || replacedAccounts.contains(jid)) {
            return deletedAccount(op, saved);
        }
        if (!SavedAccountRows.isReadable(current)) {
            returning.add(AccessKind.PASSWORD, jid);
            return List.of(op);
        }
        Row keys = current;
        if (!SavedAccountRows.haveSamePassword(current, saved)) {
            if (isLifted(AccessKind.PASSWORD, jid)) {
                keys = saved;
                loggedOut.add(jid);
            } else {
                keptPasswords.add(jid);
            }
        }
        boolean keepsRole = admin && (SavedAccountRows.isAdmin(current) || isLifted(AccessKind.ADMIN_ROLE, jid));
        return unlessUnchanged(put(op, SavedAccountRows.withRole(keys, keepsRole)), current);
    }

    private List<Change.Op> status(Change.Op op, AccountStatus current, AccountStatus saved) {
        String jid = op.key();
        if (restoredAccounts.contains(jid)) {
            if (saved.isBlocked(time)) {
                returning.remove(AccessKind.DELETED_USER, jid);
                returning.remove(dismissal(), jid);
            }
            if (!dismissedAccounts.contains(jid)) {
                return List.of(op);
            }
            if (saved.disabled()) {
                remaining.remove(dismissal(), jid); // The backup has this lockout too, so no option lifts it.
            }
            AccountStatus stricter = SavedAccountRows.stricter(DISABLED, saved);
            return stricter.equals(DISABLED) ? List.of() : List.of(SavedAccountRows.write(jid, stricter));
        }
        if (removedAccounts.contains(jid) || now.get(BackupTables.ACCOUNTS, jid) == null) {
            return List.of(op);
        }
        if (saved.isDisabledOrSuspended() && !current.isDisabledOrSuspended()) {
            loggedOut.add(jid);
        }
        AccountStatus stricter = SavedAccountRows.stricter(current, saved);
        if (stricter.equals(saved) || isLifted(AccessKind.DISABLED_USER, jid)) {
            return List.of(op);
        }
        return stricter.equals(current) ? List.of() : List.of(SavedAccountRows.write(jid, stricter));
    }

    private List<Change.Op> credential(Change.Op op, AccessKind kind, @Nullable Row current) {
        String name = op.key();
        boolean component = BackupTables.holdsNames(op.table());
        // A conversion between a call bridge and a gateway is no lockout, and neither is the removal of a need for
        // tokens.
        boolean converted =
                component && (now.get(CALL_BRIDGES, name) != null || now.get(GatewayStore.TABLE, name) != null);
        if (current == null && (converted || op.table().equals(JITSI_TOKENS))) {
            returning.add(kind, name);
            return List.of(op);
        }
        if (isLifted(kind == AccessKind.OPERATOR && current != null ? AccessKind.OPERATOR_PASSWORD : kind, name)) {
            return List.of(op);
        }
        if (current != null || !component) {
            return List.of();
        }
        // The saved rooms and rosters may name the component, and a later one of that name must not inherit those
        // rights.
        keptDeletions.add(name);
        return List.of(DeletedAccountTombstones.tombstone(name));
    }

    private List<Change.Op> grants(BackupRule.Access rule, Change.Op op, @Nullable Row current, Row saved) {
        rule.returning(current, saved).forEach(grant -> returning.add(grant.kind(), grant.name()));
        if (current == null) {
            return List.of(op);
        }
        BackupRule.Access.Lockout lockout = rule.lockout(current, saved);
        return lockout == null
                        || isLifted(lockout.grant().kind(), lockout.grant().name())
                ? List.of(op)
                : unlessUnchanged(put(op, lockout.valueWithout()), current);
    }

    private static Change.Op put(Change.Op op, byte[] value) {
        return new Change.Op(op.table(), op.key(), value, false, op.expected());
    }

    private static List<Change.Op> unlessUnchanged(Change.Op op, Row current) {
        return Arrays.equals(op.value(), current.value()) ? List.of() : List.of(op);
    }

    AccessChanges remaining() {
        return remaining;
    }

    AccessChanges returning() {
        return returning;
    }

    /** Returns the accounts whose logins must end with the writes, because these replace the password or disable them. */
    Set<String> loggedOut() {
        return loggedOut;
    }

    /** Returns the selected names that match no lockout. */
    List<String> unknownNames() {
        return selected.unknownAmong(usedNames);
    }
}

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
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.AccountStatus;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.DismissalStore;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.feature.calls.space.SavedSpaceRows;
import org.trestle.feature.groups.GroupAccess;
import org.trestle.feature.muc.maintenance.RoomBackup;
import org.trestle.operations.backup.AccessChanges.Kind;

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
    private static final Map<String, Kind> CREDENTIAL_TABLES = Map.ofEntries(
            Map.entry(OPERATORS, Kind.OPERATOR),
            Map.entry("operators.ssh", Kind.SSH),
            Map.entry(CALL_BRIDGES, Kind.CALL_BRIDGE),
            Map.entry("callbridge-grants", Kind.CALL_BRIDGE_GRANT),
            Map.entry(GatewayStore.TABLE, Kind.GATEWAY),
            Map.entry("turn-users", Kind.TURN_USER),
            Map.entry(JITSI_TOKENS, Kind.JITSI_TOKEN));

    /** The releases before 1.8.0, which recorded no dismissals. */
    private static final Pattern WITHOUT_DISMISSALS = Pattern.compile("(0\\.\\d+|1\\.[0-7])\\.\\d.*");

    private static final AccountStatus DISABLED = new AccountStatus(true, null);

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
            TablesSnapshot now,
            BackupManifest backup,
            Instant time,
            @Nullable String option,
            Set<String> replacedAccounts) {
        this.knowsDismissals = !WITHOUT_DISMISSALS.matcher(backup.version()).matches();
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
            return !hasTurnKeys() || isLifted(Kind.TURN_KEY, TURN_KEYS) ? List.of(op) : List.of();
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
        Kind credential = CREDENTIAL_TABLES.get(op.table());
        if (credential != null) {
            return credential(op, credential, current);
        }
        if (op.table().equals(BackupTables.ACCOUNTS)) {
            return account(op, current, saved);
        }
        if (op.table().equals(SavedSpaceRows.TABLE)) {
            return space(op, current, saved);
        }
        if (op.table().equals(RoomBackup.ROOMS) && current != null) {
            RoomBackup.promoted(current, saved)
                    .forEach(user -> returning.add(Kind.ROOM_AFFILIATION, user + " in " + op.key()));
        } else if (!restoredAccounts.contains(op.key()) && GroupAccess.addsMembership(current, saved)) {
            returning.add(Kind.GROUP_MEMBER, op.key());
        }
        return List.of(op);
    }

    /** Records a lockout, and returns whether the operator has asked to lift it. */
    private boolean isLifted(Kind kind, String name) {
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
        Change.Op account = !SavedAccountRows.isAdmin(saved) || isLifted(Kind.ADMIN_ROLE, jid)
                ? op
                : put(op, SavedAccountRows.withRole(saved, false));
        if (knowsDismissals && !DismissalStore.contains(now, saved)) {
            returning.add(Kind.DELETED_USER, jid);
        } else if (!isLifted(dismissal(), jid)) {
            dismissedAccounts.add(jid);
            return List.of(account, SavedAccountRows.write(jid, DISABLED));
        }
        return List.of(account);
    }

    private Kind dismissal() {
        return knowsDismissals ? Kind.DISABLED_USER : Kind.POSSIBLY_DISABLED_USER;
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
            returning.add(Kind.PASSWORD, jid);
            return List.of(op);
        }
        Row keys = current;
        if (!SavedAccountRows.haveSamePassword(current, saved)) {
            if (isLifted(Kind.PASSWORD, jid)) {
                keys = saved;
                loggedOut.add(jid);
            } else {
                keptPasswords.add(jid);
            }
        }
        boolean keepsRole = admin && (SavedAccountRows.isAdmin(current) || isLifted(Kind.ADMIN_ROLE, jid));
        return unlessUnchanged(put(op, SavedAccountRows.withRole(keys, keepsRole)), current);
    }

    private List<Change.Op> status(Change.Op op, AccountStatus current, AccountStatus saved) {
        String jid = op.key();
        if (restoredAccounts.contains(jid)) {
            if (saved.isBlocked(time)) {
                returning.remove(Kind.DELETED_USER, jid);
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
        if (stricter.equals(saved) || isLifted(Kind.DISABLED_USER, jid)) {
            return List.of(op);
        }
        return stricter.equals(current) ? List.of() : List.of(SavedAccountRows.write(jid, stricter));
    }

    private List<Change.Op> credential(Change.Op op, Kind kind, @Nullable Row current) {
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
        if (isLifted(kind == Kind.OPERATOR && current != null ? Kind.OPERATOR_PASSWORD : kind, name)) {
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

    private List<Change.Op> space(Change.Op op, @Nullable Row current, Row saved) {
        if (current == null) {
            returning.add(Kind.DELETED_SPACE, SavedSpaceRows.joinId(saved));
            return List.of(op);
        }
        SavedSpaceRows.returningAccess(current, saved)
                .forEach(name -> returning.add(Kind.SPACE_ACCESS, name + " in " + SavedSpaceRows.joinId(saved)));
        byte[] kept = SavedSpaceRows.withSecretsOf(current, saved);
        return kept == null || isLifted(Kind.SPACE_LINK, SavedSpaceRows.joinId(saved))
                ? List.of(op)
                : unlessUnchanged(put(op, kept), current);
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

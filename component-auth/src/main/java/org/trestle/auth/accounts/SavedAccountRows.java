package org.trestle.auth.accounts;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramKey;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Compares and combines the rows of an account in a backup with its current rows, for a rollback. */
public final class SavedAccountRows {
    public static final String STATUS_TABLE = AccountStatus.TABLE;

    /** The tables whose rows are valid only together with the keys in the account's row. */
    public static final Set<String> PASSWORD_TABLES =
            Set.of(AlternateScramKeyStore.TABLE, IdentityLinkStore.TABLE, ExternalAccountStore.LINKS);

    private SavedAccountRows() {}

    /** Returns whether the other methods can decode this row of the table of accounts. */
    public static boolean isReadable(Row account) {
        try {
            AccountRow.decode(account);
            return true;
        } catch (IllegalStateException unreadable) {
            return false;
        }
    }

    public static boolean isAdmin(Row account) {
        return AccountRow.decode(account).admin();
    }

    /** Returns whether both rows have one password. A login may have added the keys of further hash functions to one. */
    public static boolean haveSamePassword(Row one, Row other) {
        List<String> first = versions(one);
        List<String> second = versions(other);
        return first.equals(second) || first.stream().anyMatch(second::contains);
    }

    private static List<String> versions(Row account) {
        return AccountRow.decode(account).keys().all().stream()
                .map(ScramKey::version)
                .toList();
    }

    /** Returns the value of an account's row with another role. */
    public static byte[] withRole(Row account, boolean admin) {
        AccountRow decoded = AccountRow.decode(account);
        return new AccountRow(admin, decoded.keys(), decoded.rating()).encode(AccountIdentity.of(account));
    }

    public static AccountStatus status(@Nullable Row status) {
        return AccountStatus.decode(status);
    }

    /** Returns the status that permits a login only while both statuses do. */
    public static AccountStatus stricter(AccountStatus one, AccountStatus other) {
        Instant first = one.expiry();
        Instant second = other.expiry();
        return new AccountStatus(
                one.disabled() || other.disabled(),
                first == null || (second != null && second.isBefore(first)) ? second : first,
                one.suspended() || other.suspended());
    }

    /** Returns the write of a status that is not the default one. */
    public static Change.Op write(String jid, AccountStatus status) {
        return new Change.Op(AccountStatus.TABLE, jid, status.encode(), false, Change.ANY);
    }

    /** Returns the writes that end all logins of an account, as a change of its password does. */
    public static List<Change.Op> logout(Tables tables, String jid) {
        return new CredentialRevocations(tables)
                .revokeAll(Change.of(), jid)
                .build()
                .ops();
    }
}

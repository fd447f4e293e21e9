package org.trestle.auth.accounts;

import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Tells an account from earlier and later accounts of the same name. The identity is a random number that an account gets
 * when it is created, and that nothing changes afterwards.
 */
public final class AccountIdentity {
    /** The identity of the accounts that were created below feature level 6, and of addresses without an account. */
    public static final long NONE = 0;

    private static final SecureRandom RANDOM = new SecureRandom();

    private AccountIdentity() {}

    /** Returns the identity for a new account. */
    static long create() {
        return RANDOM.nextLong() | 1;
    }

    /** Returns the identity in a row of the table of accounts. */
    public static long of(@Nullable Row account) {
        return account == null ? NONE : AccountRow.identity(account.value());
    }

    /** Returns the identity of the account that has this bare JID now. */
    public static long of(Tables tables, String jid) {
        return of(tables.get(ReplicatedAccountStore.TABLE, jid));
    }

    /** Returns whether a change of a row of the table of accounts deletes an account, or replaces it with another. */
    public static boolean hasEnded(@Nullable Row before, @Nullable Row after) {
        return before != null && (after == null || of(before) != of(after));
    }
}

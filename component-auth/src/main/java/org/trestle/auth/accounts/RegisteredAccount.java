package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;

/**
 * An account that exists and is not a guest's. Anybody who has a link to a call can become a guest, so code that lists
 * accounts or grants a membership takes this type, which only a lookup can produce.
 *
 * <p>A disabled account is still registered, so that enabling it restores its memberships. So is the account of a service,
 * such as the Jitsi focus, which has a domain of its own and becomes a member only where an operator names it.
 */
public final class RegisteredAccount {
    private final String jid;
    private final AccountStatus status;

    private RegisteredAccount(String jid, AccountStatus status) {
        this.jid = jid;
        this.status = status;
    }

    /** Returns the account with this normalized bare JID, or null for a guest, an anonymous user and an unknown name. */
    public static @Nullable RegisteredAccount find(Tables tables, String jid) {
        return find(table -> tables.get(table, jid), jid);
    }

    public static @Nullable RegisteredAccount find(TablesSnapshot image, String jid) {
        return find(table -> image.get(table, jid), jid);
    }

    /** The account must exist before and after its status is read, or a guest that is just added or deleted would pass. */
    private static @Nullable RegisteredAccount find(Function<String, @Nullable Row> rowIn, String jid) {
        if (rowIn.apply(ReplicatedAccountStore.TABLE) == null) {
            return null;
        }
        AccountStatus status = AccountStatus.decode(rowIn.apply(AccountStatus.TABLE));
        return status.isGuest() || rowIn.apply(ReplicatedAccountStore.TABLE) == null
                ? null
                : new RegisteredAccount(jid, status);
    }

    /** Like {@link #find}, for an address that an operator has typed. */
    public static RegisteredAccount require(Tables tables, String jid) throws AccountException {
        RegisteredAccount account = find(tables, jid);
        if (account != null) {
            return account;
        }
        throw GuestAccounts.contains(tables, jid)
                ? new AccountException(GuestAccounts.refusal(jid))
                : new AccountException(
                        ErrorCategory.MISSING,
                        "there is no account " + jid + "; nothing was changed; \"xmpp user list\" shows the accounts");
    }

    /** Returns the accounts of a domain, ordered by JID. It reads all accounts, so it must not run on an event loop. */
    public static List<RegisteredAccount> ofDomain(Tables tables, String domain) {
        TablesSnapshot image = tables.image();
        String suffix = "@" + domain;
        List<RegisteredAccount> accounts = new ArrayList<>();
        image.rows(ReplicatedAccountStore.TABLE).forEachRemaining(row -> {
            RegisteredAccount account = row.key().endsWith(suffix) ? find(image, row.key()) : null;
            if (account != null) {
                accounts.add(account);
            }
        });
        return accounts;
    }

    /** Passes the bare JID of each new registered account to the listener, on the apply thread. */
    public static ListenerRegistration onAdded(Tables tables, Consumer<String> listener) {
        return tables.watch(ReplicatedAccountStore.TABLE, (before, after) -> {
            if (before == null && after != null && !GuestAccounts.contains(tables, after.key())) {
                listener.accept(after.key());
            }
        });
    }

    /** Passes a bare JID to the listener, on the apply thread, when {@link #find} or {@link #isActive} may have a new result. */
    public static ListenerRegistration onStatusChanged(Tables tables, Consumer<String> listener) {
        return tables.watch(
                AccountStatus.TABLE,
                (before, after) -> listener.accept(
                        Objects.requireNonNull(after == null ? before : after).key()));
    }

    public String jid() {
        return jid;
    }

    /** Returns whether the account was neither disabled nor suspended at the time of the lookup. */
    public boolean isActive() {
        return !status.isDisabledOrSuspended();
    }
}

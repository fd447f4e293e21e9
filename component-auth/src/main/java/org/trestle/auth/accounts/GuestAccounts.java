package org.trestle.auth.accounts;

import java.util.List;
import java.util.function.Consumer;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;

/** Finds the accounts of guests. All other accounts are {@link RegisteredAccount}s. */
public final class GuestAccounts {
    private GuestAccounts() {}

    public static boolean contains(Tables tables, String jid) {
        return AccountStatus.decode(tables.get(AccountStatus.TABLE, jid)).isGuest();
    }

    /** Returns the error message for a command that names a guest in place of a registered account. */
    public static String refusal(String jid) {
        return jid
                + " is a guest, but this needs a registered account; nothing was changed; \"xmpp user add\" creates one";
    }

    /** Passes a guest to the listener, on the apply thread, if its account is written with the administrator's role. */
    public static ListenerRegistration onAdministrator(Tables tables, Consumer<String> listener) {
        return tables.watch(ReplicatedAccountStore.TABLE, (before, after) -> {
            if (after != null
                    && contains(tables, after.key())
                    && AccountRow.decode(after).admin()) {
                listener.accept(after.key());
            }
        });
    }

    /** Returns all guests, ordered by JID. It must not run on an event loop. */
    public static List<Account> list(Tables tables) {
        return new AccountQuery("", AccountQuery.Kind.GUEST, 0, Integer.MAX_VALUE)
                .run(tables)
                .accounts();
    }
}

package org.trestle.auth.accounts;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.trestle.cluster.api.Subscription;

/**
 * The accounts of the cluster, by bare Jid. Stages fail with {@link AccountException} or with {@link
 * org.trestle.cluster.api.ClusterUnavailableException}. A change is complete when every node that can be reached knows it. Any thread.
 */
public interface Accounts {

    /**
     * What the name of a table begins with that holds what belongs to accounts. Each of its keys is a bare Jid, or a bare
     * Jid, a slash, and anything. When an account is deleted its rows in all these tables go in the same change; whoever
     * keeps more of it elsewhere listens with {@link #onDeleted}.
     */
    String BELONGINGS = "of-account.";

    /** Adds an account; fails when it exists, or when the Jid or the password is not valid. */
    CompletionStage<Account> add(String jid, String password, boolean admin);

    /** Adds a guest's account: one that is deleted, with all that belongs to it, when {@code expiry} comes. */
    CompletionStage<Account> addGuest(String jid, String password, Instant expiry);

    /** Ends an account at this moment, which may be the present one, as if it had been a guest's from the beginning. */
    CompletionStage<Void> endAt(String jid, Instant expiry);

    /** Lets an account log in, or no longer; who is logged in stays so. */
    CompletionStage<Void> enable(String jid, boolean enabled);

    /** Whether an account may be used, and how long; that of an ordinary one also when there is none of this Jid. */
    Standing standing(String jid);

    /** Whether there is an account of this bare Jid that may administer the server, and is not disabled. */
    boolean isAdmin(String jid);

    /** Replaces the password of an account that exists. */
    CompletionStage<Void> passwd(String jid, String password);

    /** Makes an account an administrator, or an administrator an ordinary account. */
    CompletionStage<Void> admin(String jid, boolean admin);

    /** Deletes an account with all that belongs to it. */
    CompletionStage<Void> del(String jid);

    /** All accounts, ordered by Jid. */
    List<Account> list();

    /** How many there are. */
    int size();

    /** Whether there is an account of this bare Jid. */
    boolean exists(String jid);

    /** Whether this bare Jid is of somebody who has logged in without an account: nothing is kept for it. */
    default boolean isAnonymous(String jid) {
        int at = jid.indexOf('@');
        return at > 0 && AnonymousNames.isLike(jid.substring(0, at)) && !exists(jid);
    }

    /** Returns whether this bare JID belongs to an anonymous user or a guest. Neither may store anything on the server. */
    default boolean isTemporary(String jid) {
        return isAnonymous(jid) || standing(jid).expiry() != null;
    }

    /**
     * Adds the accounts of a table as people save it (see {@link org.trestle.auth.sheet.Sheet}). Lines that are wrong are
     * reported and left out, all others are written. A run that ended early can be repeated and goes on there.
     *
     * @param passwords whether accounts that exist get the passwords of the file; else they stay as they are
     * @param goOn asked after every batch, on a thread of the import; when it says no, the import ends
     */
    CompletionStage<ImportReport> importAll(byte[] file, boolean passwords, Predicate<ImportReport> goOn);

    /** Tells the bare Jid of each account that was deleted; on the thread that applies the log, and must not block. */
    Subscription onDeleted(Consumer<String> listener);
}

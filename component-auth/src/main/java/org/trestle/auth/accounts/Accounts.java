package org.trestle.auth.accounts;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;

/**
 * The cluster's accounts, by bare JID. Stages fail with {@link AccountException} or
 * {@link org.trestle.cluster.api.ClusterUnavailableException}. A change completes when every reachable node has applied
 * it. Thread-safe.
 */
public interface Accounts {

    /**
     * The name prefix of the tables that hold account data. Each key is a bare JID, optionally followed by a slash and
     * more. Deleting an account deletes its rows from all these tables in the same change. Code that stores account
     * data elsewhere must listen with {@link #onDeleted}.
     */
    String DATA_TABLE_PREFIX = "of-account.";

    /** The one such table whose rows outlast their account, because the messages of others may link the files. */
    String UPLOADS_TABLE = DATA_TABLE_PREFIX + "uploads";

    /** Adds an account. Fails if it exists, or if the JID or the password is invalid. */
    CompletionStage<Account> add(String jid, String password, boolean admin);

    /** Adds an ordinary account and applies {@code also} atomically with that. Fails if a condition of those writes fails. */
    CompletionStage<Account> add(String jid, String password, Change also);

    /** Adds a guest account, which is deleted with all its data at {@code expiry}. */
    CompletionStage<Account> addGuest(String jid, String password, Instant expiry);

    /** Makes an account expire like a guest account at the given time, which may be now. */
    CompletionStage<Void> expireAt(String jid, Instant expiry);

    /** Enables or disables logins to an account. Existing sessions are not affected. */
    CompletionStage<Void> enable(String jid, boolean enabled);

    /** Returns whether an account is disabled and when it expires. An unknown JID has the default status. */
    AccountStatus status(String jid);

    /** Returns whether this bare JID belongs to an enabled administrator account whose role is not on hold. */
    boolean isAdmin(String jid);

    /**
     * Returns whether an enabled account has the role of an administrator, but not its rights, because its password is weak or
     * has not been checked. A new password ends the hold, and so does a login that presents an acceptable one in plaintext.
     */
    boolean isAdminOnHold(String jid);

    /** Returns whether this bare JID belongs to an administrator account, even a disabled one. */
    boolean hasAdminRole(String jid);

    /** Replaces the password of an existing account, and revokes all its credentials. */
    CompletionStage<Void> passwd(String jid, String password);

    /** Like {@link #passwd(String, String)}, and applies {@code also} atomically with it. */
    CompletionStage<Void> passwd(String jid, String password, Change also);

    /**
     * Changes the password at the request of one of the account's sessions. Revokes all credentials except that
     * session's, and fails if that one has been revoked.
     */
    CompletionStage<Void> changeOwnPassword(String jid, String password, LoginCredential requester);

    /** Changes the password and revokes the FAST tokens, but leaves sessions and push registrations valid. */
    CompletionStage<Void> passwdKeepingSessions(String jid, String password);

    /** Grants or revokes an account's administrator rights. A guest cannot get them. */
    CompletionStage<Void> admin(String jid, boolean admin);

    /** Deletes an account and all its data. */
    CompletionStage<Void> del(String jid);

    /** Returns the registered accounts, ordered by JID. */
    List<Account> list();

    /** Returns the registered accounts and the guests, ordered by JID. This is for reports, and never for granting anything. */
    List<Account> listWithGuests();

    /** Returns one page of the accounts. A query with a filter scans all accounts, so it must not run on an event loop. */
    AccountQuery.Page find(AccountQuery query);

    /** Returns the number of accounts. */
    int size();

    /** Returns whether a registered account or a guest has this bare JID. A right requires {@link #isRegistered}. */
    boolean exists(String jid);

    /** Returns whether this bare JID belongs to a {@link RegisteredAccount}. */
    boolean isRegistered(String jid);

    /** Returns whether this bare JID belongs to an anonymous user, for whom nothing is stored. */
    default boolean isAnonymous(String jid) {
        int at = jid.indexOf('@');
        return at > 0 && AnonymousUsernames.matchesFormat(jid.substring(0, at)) && !exists(jid);
    }

    /** Returns whether this bare JID belongs to an anonymous user or a guest. Neither may store anything on the server. */
    default boolean isTemporary(String jid) {
        return isAnonymous(jid) || status(jid).isGuest();
    }

    /**
     * Imports accounts from a CSV file (see {@link org.trestle.auth.csv.AccountColumns}). Invalid lines are reported and
     * skipped; all others are written. Repeating an interrupted import resumes it.
     *
     * @param passwords whether existing accounts get the passwords from the file; otherwise they are left unchanged
     * @param shouldContinue called after every batch on an import thread; the import stops if it returns false
     */
    CompletionStage<ImportReport> importAll(byte[] file, boolean passwords, Predicate<ImportReport> shouldContinue);

    /**
     * Returns whether a domain takes its accounts from an LDAP directory. Clients must not register accounts in such a
     * domain, because they could take the name of a directory user.
     */
    boolean hasExternalSource(String domain);

    /** Returns the accounts' FAST tokens. Changing the password or disabling an account revokes its tokens. */
    FastTokenStore tokens();

    /** Returns the device passwords of the accounts that sign in at an OpenID provider. */
    DevicePasswordStore devicePasswordStore();

    /** Returns the validity of the credentials that sessions, push registrations and upload slots were derived from. */
    CredentialRevocations revocations();

    /** Returns the operations that import and export account credentials for a migration between servers. */
    AccountImportExport transfer();

    /** Returns what {@link #importAll} would do with each row, and changes nothing. */
    ImportPreview previewImport(byte[] file, boolean passwords) throws AccountException;

    /**
     * Passes the bare JID of each deleted account to the listener, on the apply thread. The listener must not block.
     */
    ListenerRegistration onDeleted(Consumer<String> listener);
}

package org.trestle.auth.accounts;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Records which accounts belong to entries of an external directory, which then checks their passwords. Thread-safe. */
public final class ExternalAccountStore {
    /** The table of the directories' settings, keyed by domain. */
    public static final String SOURCES = "ldap-sources";

    static final String LINKS = Accounts.DATA_TABLE_PREFIX + "ldap-entry";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * The tie between an account and a directory entry.
     *
     * @param entryId the permanent ID of the entry, which differs for a later entry with the same login name
     * @param passwordMarker a value that changes when the entry's password changes
     */
    public record Link(String entryId, String passwordMarker) {
        /**
         * Returns a value that identifies the directory entry's current password. FAST tokens and console sessions are
         * valid only while this value is unchanged.
         */
        public String passwordVersion() {
            return entryId + " " + passwordMarker;
        }
    }

    /**
     * An account as it was read. A write that is based on it fails if the account has changed since.
     *
     * @param link null for an account that does not belong to a directory
     */
    public record AccountState(
            Row account, @Nullable Link link, long linkVersion, AccountStatus status, long statusVersion) {
        public String jid() {
            return account.key();
        }

        /** Returns whether the account logs in with a password that this server stores. */
        public boolean isLocal() {
            return link == null && hasKeys();
        }

        private boolean hasKeys() {
            return !AccountRow.lacksKeys(account)
                    || !AccountRow.decode(account).keys().all().isEmpty();
        }
    }

    private final Tables tables;

    public ExternalAccountStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns whether a directory is configured for the domain. */
    public boolean hasSource(String domain) {
        return tables.get(SOURCES, domain) != null;
    }

    /**
     * Returns the account's link to its LDAP entry. Returns null if the account is not linked or its domain has no LDAP
     * directory.
     */
    public @Nullable Link activeLink(String jid) {
        Row row = tables.get(LINKS, jid);
        return row != null && hasSource(jid.substring(jid.indexOf('@') + 1)) ? decode(row) : null;
    }

    /** Reads an account. Returns null if it does not exist. */
    public @Nullable AccountState read(String jid) {
        Row account = tables.get(ReplicatedAccountStore.TABLE, jid);
        if (account == null) {
            return null;
        }
        Row link = tables.get(LINKS, jid);
        Row status = tables.get(AccountStatus.TABLE, jid);
        return new AccountState(
                account,
                link == null ? null : decode(link),
                version(link),
                AccountStatus.decode(status),
                version(status));
    }

    /** Reads the linked accounts of a domain, by local part. Scans the linked accounts of all domains. */
    public Map<String, AccountState> linked(String domain) {
        Map<String, AccountState> accounts = new TreeMap<>();
        tables.rowsFrom(LINKS, 0).forEachRemaining(row -> {
            AccountState state = row.key().endsWith("@" + domain) ? read(row.key()) : null;
            if (state != null) {
                accounts.put(row.key().substring(0, row.key().indexOf('@')), state);
            }
        });
        return accounts;
    }

    /**
     * Adds the writes that link an account to an LDAP entry and record whether the directory has suspended it. The
     * writes also remove the account's local password and its FAST tokens.
     *
     * @param passwordEnded whether the previous password is known to be no longer valid, so that all devices are logged out
     */
    public void write(Change.Builder change, AccountState state, Link link, boolean suspended, boolean passwordEnded) {
        String jid = state.jid();
        if (state.link() == null || state.hasKeys()) {
            AccountRow row = new AccountRow(AccountRow.decode(state.account()).admin(), ScramKeys.NONE);
            change.put(
                    ReplicatedAccountStore.TABLE,
                    jid,
                    row.encode(AccountIdentity.of(state.account())),
                    state.account().version());
            AlternateScramKeyStore.write(change, jid, ScramKeys.NONE, tables);
        }
        change.put(
                LINKS,
                jid,
                FORMAT.write(out -> {
                    out.writeUTF(link.entryId());
                    out.writeUTF(link.passwordMarker());
                }),
                state.linkVersion());
        setSuspended(change, state, suspended);
        if (passwordEnded || suspended) {
            new CredentialRevocations(tables).revokeAll(change, jid);
        } else {
            FastTokenStore.revokeAll(change, tables, jid);
        }
    }

    /** Adds the writes that turn a formerly linked account into a local one. */
    Change.Builder unlink(Change.Builder change, String jid) {
        AccountState state = read(jid);
        if (state != null && state.link() != null) {
            change.delete(LINKS, jid, state.linkVersion());
            setSuspended(change, state, false);
        }
        return change;
    }

    static void setSuspended(Change.Builder change, AccountState state, boolean suspended) {
        AccountStatus status =
                new AccountStatus(state.status().disabled(), state.status().expiry(), suspended);
        if (status.equals(state.status())) {
            return;
        }
        if (status.equals(AccountStatus.DEFAULT)) {
            change.delete(AccountStatus.TABLE, state.jid(), state.statusVersion());
        } else {
            change.put(AccountStatus.TABLE, state.jid(), status.encode(), state.statusVersion());
        }
    }

    private static long version(@Nullable Row row) {
        return row == null ? Change.ABSENT : row.version();
    }

    private static Link decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> new Link(in.readUTF(), in.readUTF()));
        } catch (UnreadableDataException unreadable) {
            throw new IllegalStateException(unreadable.about("the directory link of " + row.key()), unreadable);
        }
    }
}

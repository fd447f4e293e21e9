package org.trestle.auth.accounts;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;

/** Reads which accounts belong to people at an OpenID provider. {@link LinkedAccounts} changes that. Thread-safe. */
public final class IdentityLinkStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "oidc-link";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    public IdentityLinkStore(Tables tables) {
        this.tables = tables;
    }

    public boolean isLinked(String jid) {
        return tables.get(TABLE, jid) != null;
    }

    /** Returns the person to whom an account belongs. Returns null if it has no link, or an unreadable one. */
    public @Nullable IdentityLink find(String jid) {
        Row row = tables.get(TABLE, jid);
        try {
            return row == null ? null : FORMAT.read(row.value(), in -> new IdentityLink(in.readUTF(), in.readUTF()));
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }

    /** Returns the bare JID of a person's account, or null. Scans all links, so it must not run on an event loop. */
    public @Nullable String accountOf(IdentityLink person) {
        byte[] wanted = encode(person);
        for (Iterator<Row> rows = tables.rowsFrom(TABLE, 0); rows.hasNext(); ) {
            Row row = rows.next();
            if (Arrays.equals(row.value(), wanted)) {
                return row.key();
            }
        }
        return null;
    }

    /** Returns the bare JIDs of all linked accounts, in order. */
    public List<String> accounts() {
        return tables.rows(TABLE).stream().map(Row::key).toList();
    }

    public int size() {
        return tables.size(TABLE);
    }

    /** Makes a change depend on the account's current link, and conflict with every other change that does so. */
    public void requireUnchanged(Change.Builder change, String jid) throws AccountException {
        Row row = tables.get(TABLE, jid);
        if (row == null) {
            throw notLinked(jid);
        }
        change.put(TABLE, jid, row.value(), row.version());
    }

    /**
     * Adds the writes that suspend an account or let it log in again. A suspension ends all logins. It keeps the device
     * passwords, so that a person whom the provider admits again need not set up every device again.
     */
    public void setSuspended(Change.Builder change, String jid, boolean suspended) {
        ExternalAccountStore.AccountState state = new ExternalAccountStore(tables).read(jid);
        if (state != null && state.status().suspended() != suspended) {
            ExternalAccountStore.setSuspended(change, state, suspended);
            if (suspended) {
                new CredentialRevocations(tables).revokeAll(change, jid);
            }
        }
    }

    /** Commits a change of a linked account, and completes when every reachable node has applied it. */
    public <T> CompletionStage<T> commit(String jid, OptimisticUpdate.Planner<T> planner) {
        return OptimisticUpdate.commit(
                        tables::commit,
                        planner,
                        () -> new AccountException(
                                ErrorCategory.BUSY, "the account " + jid + " keeps changing; try again"))
                .thenCompose(result ->
                        tables.awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS).handle((done, lost) -> result));
    }

    /** Returns the refusal of an operation that needs a linked account. */
    public static AccountException notLinked(String jid) {
        return new AccountException(
                ErrorCategory.MISSING,
                jid + " is not an account of the OpenID provider; \"xmpp oidc link\" makes an existing account one");
    }

    static byte[] encode(IdentityLink person) {
        return FORMAT.write(out -> {
            out.writeUTF(person.issuer());
            out.writeUTF(person.subject());
        });
    }
}

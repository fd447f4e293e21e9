package org.trestle.feature.oidc;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.GrantSource;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Stores the {@link Grant} of each linked account, and keeps the account's suspension in agreement with it. Thread-safe. */
final class GrantStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "oidc-grant";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final IdentityLinkStore links;
    private final Timers timers;

    GrantStore(Tables tables, Timers timers) {
        this.tables = tables;
        this.links = new IdentityLinkStore(tables);
        this.timers = timers;
    }

    /** Returns the time with the precision that is stored. */
    Instant now() {
        return timers.now().truncatedTo(ChronoUnit.MILLIS);
    }

    /** Returns an account's grant, or null if its person has never signed in. */
    @Nullable
    Grant find(String jid) {
        Row row = tables.get(TABLE, jid);
        return row == null ? null : decode(row);
    }

    /**
     * Writes a grant, and suspends the account or ends its suspension accordingly. Blocks. Returns false, and writes nothing, if
     * the account no longer belongs to the person or its current grant does not meet the condition.
     */
    boolean write(
            OidcSettings settings, String jid, IdentityLink person, Predicate<@Nullable Grant> condition, Grant grant)
            throws ConsoleException {
        Grant before = find(jid);
        if (before != null
                && before.access().consoleRole() != null
                && grant.access().compareTo(before.access()) < 0
                && condition.test(before)) {
            GrantSource role = before.access() == Access.ADMIN ? GrantSource.ADMIN_ROLE : GrantSource.AUDIT_ROLE;
            // This comes first, so that a failure between the two commits leaves no grant without its source.
            Await.done(new CredentialRevocations(tables).end(jid, role), Await.CHANGE_TIMEOUT);
        }
        return Await.done(
                links.commit(jid, () -> {
                    Change.Builder change = Change.of();
                    // Every writer of a grant also writes the link, so this must precede the reads.
                    links.requireUnchanged(change, jid);
                    if (!person.equals(links.find(jid)) || !condition.test(find(jid))) {
                        return new Plan<>(null, false);
                    }
                    links.setSuspended(change, jid, !keepsActive(settings, grant));
                    return new Plan<>(change.put(TABLE, jid, encode(grant)).build(), true);
                }),
                Await.CHANGE_TIMEOUT);
    }

    /** A suspension revokes all logins, so an unconfirmed jump of the time does not cause one. */
    boolean keepsActive(OidcSettings settings, Grant grant) {
        return grant.admits(settings, timers.confirmedNow());
    }

    static void delete(Change.Builder change, String jid) {
        change.delete(TABLE, jid);
    }

    private static byte[] encode(Grant grant) {
        return FORMAT.write(out -> {
            out.writeUTF(grant.access().name());
            out.writeLong(grant.rulesVersion());
            out.writeBoolean(grant.rolesInUserInfo());
            out.writeLong(grant.confirmed().toEpochMilli());
            out.writeUTF(grant.refresh().token());
            out.writeLong(grant.refresh().clientVersion());
            out.writeUTF(grant.refresh().redirectUri());
            out.writeLong(grant.refresh().due().toEpochMilli());
            out.writeBoolean(grant.refresh().inFlight());
            if (grant.held()) {
                out.writeBoolean(true); // Nodes before feature level 7 ignore this trailing field.
            }
        });
    }

    /** Decodes a row. An unreadable one grants nothing until the person signs in again. */
    private static Grant decode(Row row) {
        try {
            return FORMAT.read(
                    row.value(),
                    in -> new Grant(
                            Access.valueOf(in.readUTF()),
                            in.readLong(),
                            in.readBoolean(),
                            Instant.ofEpochMilli(in.readLong()),
                            new Grant.Refresh(
                                    in.readUTF(),
                                    in.readLong(),
                                    in.readUTF(),
                                    Instant.ofEpochMilli(in.readLong()),
                                    in.readBoolean()),
                            in.available() > 0 && in.readBoolean()));
        } catch (UnreadableDataException unreadable) {
            return new Grant(Access.NONE, 0, false, Instant.EPOCH, Grant.Refresh.NONE, false);
        }
    }
}

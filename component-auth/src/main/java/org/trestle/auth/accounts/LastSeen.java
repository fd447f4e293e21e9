package org.trestle.auth.accounts;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * An account's last login and logout, as recorded in the cluster. The last few seconds are lost if a node fails.
 *
 * @param login when its latest session began, or null if unknown
 * @param logout when its last session ended, or null if unknown
 */
public record LastSeen(@Nullable Instant login, @Nullable Instant logout) {

    /** Neither time is known. */
    public static final LastSeen NEVER = new LastSeen(null, null);

    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "last-seen";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final long UNKNOWN = Long.MIN_VALUE;

    /** Returns the last login and logout of the account with this bare JID, or {@link #NEVER} if they are unknown. */
    public static LastSeen of(Tables tables, String jid) {
        Row row = tables.get(TABLE, jid);
        if (row == null) {
            return NEVER;
        }
        try {
            return FORMAT.read(row.value(), in -> new LastSeen(moment(in.readLong()), moment(in.readLong())));
        } catch (UnreadableDataException unknown) {
            return NEVER;
        }
    }

    private static @Nullable Instant moment(long millis) {
        return millis == UNKNOWN ? null : Instant.ofEpochMilli(millis);
    }

    /** Adds a write of this record for a bare JID to the change. */
    public void write(Change.Builder change, String jid) {
        change.put(TABLE, jid, FORMAT.write(out -> {
            out.writeLong(login == null ? UNKNOWN : login.toEpochMilli());
            out.writeLong(logout == null ? UNKNOWN : logout.toEpochMilli());
        }));
    }

    /**
     * Returns a record with the login and logout times of {@code newer}, and with this record's times where those are
     * unknown.
     */
    public LastSeen merge(LastSeen newer) {
        return new LastSeen(newer.login == null ? login : newer.login, newer.logout == null ? logout : newer.logout);
    }
}

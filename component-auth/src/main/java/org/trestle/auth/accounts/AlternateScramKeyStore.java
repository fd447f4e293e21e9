package org.trestle.auth.accounts;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores a second set of SCRAM keys ({@link ScramKeys#alternate}) for the few passwords that different clients
 * normalize differently.
 *
 * <p>The second set has its own row, so that nodes of older releases can still read the account's main row. An older
 * node that changes the password leaves the second row behind. That stale row is ignored, because its salts no longer
 * match those of the main row.
 */
final class AlternateScramKeyStore {
    /** The table that maps a bare JID to the SCRAM keys for the alternate normalization of the account's password. */
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "other-form";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private AlternateScramKeyStore() {}

    /**
     * Returns {@code keys} together with the account's stored keys for the alternate normalization of its password, if
     * there are any.
     */
    static ScramKeys with(ScramKeys keys, Tables tables, String jid) {
        Row row = tables.get(TABLE, jid);
        ScramKeys other = row == null ? null : decode(row.value());
        return other != null && other.hasSaltsOf(keys) ? keys.withAlternate(other) : keys;
    }

    /**
     * Adds to {@code change} a write of the keys for the password's alternate normalization. If the new password has no
     * such keys, deletes those of the previous password instead.
     */
    static Change.Builder write(Change.Builder change, String jid, ScramKeys keys, Tables tables) {
        ScramKeys other = keys.alternate();
        if (other != null) {
            return change.put(TABLE, jid, FORMAT.write(other::encode));
        }
        return tables.get(TABLE, jid) == null ? change : change.delete(TABLE, jid);
    }

    private static @Nullable ScramKeys decode(byte[] value) {
        try {
            return FORMAT.read(value, ScramKeys::decode);
        } catch (UnreadableDataException damaged) {
            return null; // Ignore the damaged row, because the account's primary keys are still valid.
        }
    }
}

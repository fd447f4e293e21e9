package org.trestle.auth.accounts;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.UnreadableException;

/**
 * Stores the keys for a password's alternate normalization ({@link ScramKeys#alternate}), which few passwords have. They
 * are in a separate row, so that older nodes can still read the account. If such a node changes the password, it leaves
 * this row behind, and the row is ignored because its salts no longer match the account's.
 */
final class AlternatePasswordKeys {
    /** Maps a bare JID to the alternate keys. */
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "other-form";

    private static final ByteFormat FORMAT = new ByteFormat(1);

    private AlternatePasswordKeys() {}

    /** Adds the alternate keys, if any, to an account's keys. */
    static ScramKeys with(ScramKeys keys, Tables tables, String jid) {
        Row row = tables.get(TABLE, jid);
        ScramKeys other = row == null ? null : decode(row.value());
        return other != null && other.hasSaltsOf(keys) ? keys.withAlternate(other) : keys;
    }

    /** Writes the alternate keys, or deletes those of the previous password if the new one has none. */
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
        } catch (UnreadableException damaged) {
            return null; // Ignore the damaged row, because the account's primary keys are still valid.
        }
    }
}

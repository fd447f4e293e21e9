package org.trestle.auth.accounts;

import org.trestle.auth.scram.ScramKeys;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.UnreadableException;

/** An account's row in the table {@code users}: one byte of flags, followed by the SCRAM keys. */
record AccountRow(boolean admin, ScramKeys keys) {
    private static final ByteFormat FORMAT = new ByteFormat(2);
    private static final int ADMIN = 1;

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeByte(admin ? ADMIN : 0);
            keys.encode(out);
        });
    }

    /** Decodes a row. Throws {@link IllegalStateException} if it is corrupt or has a newer version. */
    static AccountRow decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> {
                boolean admin = (in.readByte() & ADMIN) != 0;
                AccountRow account = new AccountRow(admin, ScramKeys.decode(in));
                if (in.available() > 0) {
                    throw new IllegalArgumentException("it has trailing bytes after its keys");
                }
                return account;
            });
        } catch (UnreadableException unreadable) {
            throw new IllegalStateException(unreadable.about("account " + row.key()), unreadable);
        }
    }
}

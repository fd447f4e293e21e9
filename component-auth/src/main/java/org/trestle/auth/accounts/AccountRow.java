package org.trestle.auth.accounts;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * An account's row in the table {@code users}: one byte of flags, followed by the SCRAM keys. If the account has an
 * {@link AccountIdentity}, the row begins with it.
 */
record AccountRow(boolean admin, ScramKeys keys, Rating rating) {
    /** What the server has learned about the password while it had the plaintext. Earlier releases ignore these flags. */
    enum Rating {
        /** An earlier release has stored the password, or only its keys were imported. */
        UNKNOWN(0),
        ACCEPTABLE(2),
        /** The password is weak, or was unknown when the account got its role. It must not give an administrator's rights. */
        UNTRUSTED(4);

        private final int flag;

        Rating(int flag) {
            this.flag = flag;
        }

        static Rating of(String jid, String password) {
            return SecretStrength.refusal(jid, password) == null ? ACCEPTABLE : UNTRUSTED;
        }

        private static Rating in(int flags) {
            if ((flags & UNTRUSTED.flag) != 0) {
                return UNTRUSTED;
            }
            return (flags & ACCEPTABLE.flag) != 0 ? ACCEPTABLE : UNKNOWN;
        }
    }

    private static final VersionedEncoding FORMAT = new VersionedEncoding(2);

    /**
     * The row format for an account that has no SCRAM key for some hash functions.
     */
    private static final VersionedEncoding SUBSET_FORMAT = new VersionedEncoding(3);

    /**
     * The row format for an account with an identity: the identity, followed by a row in one of the other formats.
     */
    private static final VersionedEncoding IDENTITY_FORMAT = new VersionedEncoding(4);

    private static final int IDENTITY_PREFIX_BYTES = 1 + Long.BYTES;
    private static final int ADMIN = 1;

    AccountRow(boolean admin, ScramKeys keys) {
        this(admin, keys, Rating.UNKNOWN);
    }

    /** Returns this account with other keys for the same password. */
    AccountRow withKeys(ScramKeys completed) {
        return new AccountRow(admin, completed, rating);
    }

    /** Returns the number of bytes that precede the format version of the flags and keys. */
    private static int prefixBytes(byte[] value) {
        return value.length > IDENTITY_PREFIX_BYTES && value[0] == IDENTITY_FORMAT.version()
                ? IDENTITY_PREFIX_BYTES
                : 0;
    }

    static long identity(byte[] value) {
        return prefixBytes(value) == 0
                ? AccountIdentity.NONE
                : ByteBuffer.wrap(value).getLong(1);
    }

    /** Returns whether a row lacks the key of a hash function, without decoding it. */
    static boolean lacksKeys(Row row) {
        return row.value().length > 0 && row.value()[prefixBytes(row.value())] == SUBSET_FORMAT.version();
    }

    byte[] encode(long identity) {
        return identity == AccountIdentity.NONE
                ? encodeFlagsAndKeys()
                : IDENTITY_FORMAT.write(out -> {
                    out.writeLong(identity);
                    out.write(encodeFlagsAndKeys());
                });
    }

    private byte[] encodeFlagsAndKeys() {
        return (keys.isComplete() ? FORMAT : SUBSET_FORMAT).write(out -> {
            out.writeByte((admin ? ADMIN : 0) | rating.flag);
            if (keys.isComplete()) {
                keys.encode(out);
            } else {
                keys.encodeSubset(out);
            }
        });
    }

    /** Decodes a row. Throws {@link IllegalStateException} if it is corrupt or has a newer version. */
    static AccountRow decode(Row row) {
        try {
            boolean subset = lacksKeys(row);
            byte[] value = Arrays.copyOfRange(row.value(), prefixBytes(row.value()), row.value().length);
            return (subset ? SUBSET_FORMAT : FORMAT).read(value, in -> {
                int flags = in.readByte();
                AccountRow account = new AccountRow(
                        (flags & ADMIN) != 0,
                        subset ? ScramKeys.decodeSubset(in) : ScramKeys.decode(in),
                        Rating.in(flags));
                if (in.available() > 0) {
                    throw new IllegalArgumentException("it has trailing bytes after its keys");
                }
                return account;
            });
        } catch (UnreadableDataException unreadable) {
            throw new IllegalStateException(unreadable.about("account " + row.key()), unreadable);
        }
    }
}

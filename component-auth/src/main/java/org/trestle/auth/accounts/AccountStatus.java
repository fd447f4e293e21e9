package org.trestle.auth.accounts;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * The status that determines whether an account may log in.
 *
 * @param disabled whether an administrator has disabled it
 * @param expiry when a guest account expires and is deleted; null for a permanent account
 * @param suspended whether the LDAP directory or OpenID provider to which the account is linked does not allow it to log in
 */
public record AccountStatus(boolean disabled, @Nullable Instant expiry, boolean suspended) {

    /** Creates the status of an account that is not suspended. */
    public AccountStatus(boolean disabled, @Nullable Instant expiry) {
        this(disabled, expiry, false);
    }

    /** The default status: enabled and permanent. */
    public static final AccountStatus DEFAULT = new AccountStatus(false, null);

    /** The table of account statuses, keyed by bare JID. An account without a row has the status {@link #DEFAULT}. */
    public static final String TABLE = Accounts.DATA_TABLE_PREFIX + "standing";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int DISABLED = 1;
    private static final int EXPIRES = 2;
    private static final int SUSPENDED = 4;

    /** Returns the status of a guest with this expiry, truncated to milliseconds. */
    public static AccountStatus guest(Instant expiry) {
        return new AccountStatus(false, Instant.ofEpochMilli(expiry.toEpochMilli()));
    }

    /** Returns whether the account is a guest's. An account that its user is just removing counts as one too. */
    public boolean isGuest() {
        return expiry != null;
    }

    /** Returns whether an administrator has disabled the account or its directory or provider has suspended it. */
    public boolean isDisabledOrSuspended() {
        return disabled || suspended;
    }

    /** Returns whether the account is disabled, is suspended or has expired. */
    public boolean isBlocked(Instant now) {
        return isDisabledOrSuspended() || isExpired(now);
    }

    /** Returns whether the account has expired. */
    public boolean isExpired(Instant now) {
        return expiry != null && !now.isBefore(expiry);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeByte((disabled ? DISABLED : 0) | (expiry == null ? 0 : EXPIRES) | (suspended ? SUSPENDED : 0));
            if (expiry != null) {
                out.writeLong(expiry.toEpochMilli());
            }
        });
    }

    /** Decodes a row. An unreadable row counts as disabled, so that it permits no login. */
    static AccountStatus decode(@Nullable Row row) {
        if (row == null) {
            return DEFAULT;
        }
        try {
            return FORMAT.read(row.value(), in -> {
                int flags = in.readByte();
                Instant expiry = (flags & EXPIRES) == 0 ? null : Instant.ofEpochMilli(in.readLong());
                if (in.available() > 0) {
                    throw new IllegalArgumentException("it has trailing bytes");
                }
                return new AccountStatus((flags & DISABLED) != 0, expiry, (flags & SUSPENDED) != 0);
            });
        } catch (UnreadableDataException unreadable) {
            return new AccountStatus(true, null);
        }
    }
}

package org.trestle.operations.settings;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.crypto.Hmac;

/**
 * The values that files have given to one secret, as salted hashes. When anything but apply replaces the secret, all of them
 * count as revoked. A file can therefore return to its own earlier value, but not to one from before a revocation.
 *
 * @param version a hash of the cluster's secret when apply last saw it
 * @param fromFile whether a file had that secret
 * @param applied the values since the last revocation, newest first
 */
record SecretHistory(long salt, long version, boolean fromFile, List<Long> applied, List<Long> revoked) {
    private static final int MAX_VALUES = 32;

    static SecretHistory empty(long salt) {
        return new SecretHistory(salt, 0, false, List.of(), List.of());
    }

    boolean isEmpty() {
        return applied.isEmpty() && revoked.isEmpty();
    }

    /** Takes note of the cluster's present secret. {@code byApply} says who has made the change, if there is one. */
    SecretHistory observe(String storedVersion, boolean byApply) {
        long present = hash("version " + storedVersion, false);
        if (present == version) {
            return this;
        }
        return byApply
                ? new SecretHistory(salt, present, false, applied, revoked)
                : new SecretHistory(salt, present, false, List.of(), join(applied, revoked));
    }

    SecretHistory withApplied(long value) {
        return new SecretHistory(
                salt,
                version,
                true,
                join(List.of(value), applied),
                revoked.stream().filter(each -> each != value).toList());
    }

    SecretHistory withRevoked(long value) {
        return revoked.contains(value)
                ? this
                : new SecretHistory(salt, version, fromFile, applied, join(List.of(value), revoked));
    }

    /** @param slow whether the cluster stores only a slow hash of the secret, to which this one must be no shortcut */
    long hash(String secret, boolean slow) {
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(salt).array();
        return ByteBuffer.wrap(
                        slow
                                ? KeyDerivation.hashNow(secret, key)
                                : Hmac.of("HmacSHA256", key, secret.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    private static List<Long> join(List<Long> newer, List<Long> older) {
        return Stream.concat(newer.stream(), older.stream())
                .distinct()
                .limit(MAX_VALUES)
                .toList();
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(salt);
        out.writeLong(version);
        out.writeBoolean(fromFile);
        AppliedEntry.writeHashes(out, applied);
        AppliedEntry.writeHashes(out, revoked);
    }

    static SecretHistory read(DataInputStream in) throws IOException {
        return new SecretHistory(
                in.readLong(),
                in.readLong(),
                in.readBoolean(),
                AppliedEntry.readHashes(in),
                AppliedEntry.readHashes(in));
    }
}

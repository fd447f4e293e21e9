package org.trestle.auth.callbridge;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The secrets with which a call bridge or a gateway may log in.
 *
 * @param old null unless a rotation is in progress
 */
public record ComponentSecrets(Secret current, @Nullable Old old) {

    /** The secret that stays valid during a rotation, which began at {@code since}. */
    public record Old(Secret secret, Instant since) {
        public Old {
            since = since.truncatedTo(ChronoUnit.SECONDS); // A value must equal its stored form.
        }
    }

    public static ComponentSecrets of(Secret only) {
        return new ComponentSecrets(only, null);
    }

    /** Returns the valid secrets, beginning with the current one. */
    public List<Secret> valid() {
        return old == null ? List.of(current) : List.of(current, old.secret);
    }

    /** Returns the old secret if it has this fingerprint, and otherwise the current one. */
    public Secret matching(String fingerprint) {
        return old != null && old.secret.fingerprint().equals(fingerprint) ? old.secret : current;
    }

    /** Writes the fields that follow all others of a row. Without a rotation, there are none. */
    void writeOld(DataOutputStream out) throws IOException {
        if (old != null) {
            out.writeUTF(old.secret.reveal());
            out.writeLong(old.since.getEpochSecond());
        }
    }

    static ComponentSecrets read(Secret current, DataInputStream rest) throws IOException {
        return new ComponentSecrets(
                current,
                rest.available() == 0
                        ? null
                        : new Old(Secret.of(rest.readUTF()), Instant.ofEpochSecond(rest.readLong())));
    }
}

package org.trestle.auth.fast;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A FAST token (XEP-0484). It is valid only with the SASL mechanism for which it was issued.
 *
 * @param passwordVersion identifies the password with which the client first logged in; the token becomes invalid when
 *     that password is changed
 * @param chainStart when the client last logged in with the password; a token that replaces another inherits it
 * @param until when the password must be checked again, even for a stream that is open; null if that is not required
 */
public record FastToken(
        HashedTokenMechanism mechanism,
        String secret,
        Instant issued,
        Instant expiry,
        String passwordVersion,
        Instant chainStart,
        @Nullable Instant until) {

    /** Creates the first token of a chain. */
    public FastToken(
            HashedTokenMechanism mechanism, String secret, Instant issued, Instant expiry, String passwordVersion) {
        this(mechanism, secret, issued, expiry, passwordVersion, issued, null);
    }

    void encodeChain(DataOutputStream out) throws IOException {
        out.writeLong(chainStart.getEpochSecond());
        out.writeLong(until == null ? 0 : until.getEpochSecond());
    }

    /** Returns this token with the fields that {@link #encodeChain} has written. */
    FastToken withChain(DataInputStream in) throws IOException {
        Instant start = Instant.ofEpochSecond(in.readLong());
        long end = in.readLong();
        return new FastToken(
                mechanism,
                secret,
                issued,
                expiry,
                passwordVersion,
                start,
                end == 0 ? null : Instant.ofEpochSecond(end));
    }

    void encode(DataOutputStream out) throws IOException {
        out.writeUTF(mechanism.saslName());
        out.writeUTF(secret);
        out.writeLong(issued.getEpochSecond());
        out.writeLong(expiry.getEpochSecond());
        out.writeUTF(passwordVersion);
    }

    static FastToken decode(DataInputStream in) throws IOException {
        HashedTokenMechanism mechanism = HashedTokenMechanism.named(in.readUTF());
        if (mechanism == null) {
            throw new IOException("the token's mechanism is unknown");
        }
        return new FastToken(
                mechanism,
                in.readUTF(),
                Instant.ofEpochSecond(in.readLong()),
                Instant.ofEpochSecond(in.readLong()),
                in.readUTF());
    }

    @Override
    public String toString() {
        return "FastToken[" + mechanism + ", expiry=" + expiry + "]";
    }
}

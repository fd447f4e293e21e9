package org.trestle.auth.fast;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;

/**
 * A FAST token (XEP-0484). It is valid only with the SASL mechanism for which it was issued.
 *
 * @param passwordVersion identifies the password with which the client first logged in; the token becomes invalid when
 *     that password is changed
 */
public record FastToken(
        HashedTokenMechanism mechanism, String secret, Instant issued, Instant expiry, String passwordVersion) {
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

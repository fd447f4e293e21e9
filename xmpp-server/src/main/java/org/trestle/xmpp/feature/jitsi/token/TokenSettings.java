package org.trestle.xmpp.feature.jitsi.token;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The token settings of a domain.
 *
 * @param issuer the required value of the {@code iss} claim
 * @param proof how to interpret {@code key}
 * @param guests whether users without a token are also admitted
 * @param tenants whether the {@code sub} claim restricts a token to the meetings of one tenant
 */
public record TokenSettings(String issuer, KeyType proof, String key, boolean guests, boolean tenants) {
    private static final String TABLE = "jitsi-tokens";
    private static final ByteFormat FORMAT = new ByteFormat(1);

    /** How the signature of a token is verified. */
    public enum KeyType {
        /** A secret that the issuer shares with this server (HS256). */
        SECRET,
        /** A public key in PEM format (RS256). */
        KEY,
        /** The base URL of a server that has a public key for each key ID (RS256). */
        KEY_SERVER
    }

    /** Returns null if the domain does not use tokens. */
    public static @Nullable TokenSettings of(Tables tables, String domain) {
        Row row = tables.get(TABLE, domain);
        return row == null
                ? null
                : FORMAT.read(
                        row.value(),
                        in -> new TokenSettings(
                                in.readUTF(),
                                KeyType.valueOf(in.readUTF()),
                                in.readUTF(),
                                in.readBoolean(),
                                in.available() > 0 && in.readBoolean())); // Rows of earlier releases lack this field.
    }

    /** Adds the write of a domain's settings to a change. A null value disables tokens. */
    public static Change.Builder put(Change.Builder change, String domain, @Nullable TokenSettings terms) {
        return terms == null ? change.delete(TABLE, domain) : change.put(TABLE, domain, terms.encode());
    }

    private byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(issuer);
            out.writeUTF(proof.name());
            out.writeUTF(key);
            out.writeBoolean(guests);
            out.writeBoolean(tenants);
        });
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "tokens of " + issuer + " by " + proof;
    }
}

package org.trestle.feature.jitsi.token;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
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
 * @param otherIssuers further accepted values of {@code iss}; {@link #ANY} accepts all
 * @param audiences the values of which {@code aud} must have one; empty if the claim is ignored
 */
public record TokenSettings(
        String issuer,
        KeyType proof,
        String key,
        boolean guests,
        boolean tenants,
        List<String> otherIssuers,
        List<String> audiences) {
    public static final String ANY = "*";

    private static final String TABLE = "jitsi-tokens";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public TokenSettings {
        otherIssuers = List.copyOf(otherIssuers);
        audiences = audiences.contains(ANY) ? List.of() : List.copyOf(audiences);
    }

    public TokenSettings(String issuer, KeyType proof, String key, boolean guests, boolean tenants) {
        this(issuer, proof, key, guests, tenants, List.of(), List.of());
    }

    public TokenSettings accepting(List<String> moreIssuers, List<String> requiredAudiences) {
        return new TokenSettings(issuer, proof, key, guests, tenants, moreIssuers, requiredAudiences);
    }

    /** Returns all accepted issuers. */
    List<String> issuers() {
        return Stream.concat(Stream.of(issuer), otherIssuers.stream()).toList();
    }

    /** Completes "a token issued by ...". */
    public String describeIssuers() {
        return (otherIssuers.contains(ANY) ? "anybody" : String.join(" or ", issuers()))
                + (audiences.isEmpty() ? "" : " for " + String.join(" or ", audiences));
    }

    /** How the signature of a token is verified. */
    public enum KeyType {
        /** A secret that the issuer shares with this server. */
        SECRET,
        /** One public key in PEM format, or a JWK set. */
        KEY,
        /** The URL of a JWK set, or of a directory that has a public key for each key ID. */
        KEY_SERVER
    }

    /** Returns the token settings of a domain, or null if it does not use tokens. */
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
                                // Rows written by earlier releases lack the last fields.
                                in.available() > 0 && in.readBoolean(),
                                readList(in),
                                readList(in)));
    }

    public static Stream<String> domainsWithKeyServer(Tables tables) {
        return tables.rows(TABLE).stream().map(Row::key).filter(domain -> {
            TokenSettings settings = of(tables, domain);
            return settings != null && settings.proof == KeyType.KEY_SERVER;
        });
    }

    private static List<String> readList(DataInputStream in) throws IOException {
        List<String> values = new ArrayList<>();
        for (int left = in.available() > 0 ? in.readInt() : 0; left > 0; left--) {
            values.add(in.readUTF());
        }
        return values;
    }

    /**
     * Returns the stored public keys, or null if the setting is a shared secret or a URL. A value that is stored as a
     * secret is also parsed, and is treated as a public key if it is one. Earlier releases stored a public key without
     * PEM markers as a secret, and using it as a secret would let anyone sign tokens.
     */
    public @Nullable SigningKeys publicKeys() throws KeyFormatException {
        SigningKeys keys = proof == KeyType.KEY_SERVER ? null : SigningKeys.parse(key.getBytes(StandardCharsets.UTF_8));
        if (keys == null && proof == KeyType.KEY) {
            throw KeyFormatException.damaged();
        }
        return keys;
    }

    /** Describes the key and its algorithms for an operator, without revealing a secret. */
    public String describeKey() {
        if (proof == KeyType.KEY_SERVER) {
            return "a key from " + key + ", which is fetched at the first login";
        }
        try {
            SigningKeys keys = publicKeys();
            if (keys == null) {
                return "the secret (" + String.join(", ", SigningKey.HMAC) + ")";
            }
            return (keys.keys().size() == 1
                            ? "the key ("
                            : "one of " + keys.keys().size() + " keys (") + String.join(", ", keys.algorithms()) + ")";
        } catch (KeyFormatException unusable) {
            return "a key that must be set again, because it contains " + unusable.getMessage();
        }
    }

    /** Adds a write to {@code change} that stores the token settings of a domain. Null settings disable tokens. */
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
            if (!otherIssuers.isEmpty() || !audiences.isEmpty()) {
                for (List<String> values : List.of(otherIssuers, audiences)) {
                    out.writeInt(values.size());
                    for (String each : values) {
                        out.writeUTF(each);
                    }
                }
            }
        });
    }

    /** Returns a description without the shared secret, so that the secret cannot reach a log. */
    @Override
    public String toString() {
        return "tokens of " + issuer + " by " + proof;
    }
}

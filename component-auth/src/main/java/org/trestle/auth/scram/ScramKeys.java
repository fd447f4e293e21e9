package org.trestle.auth.scram;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One password's keys for every offered hash function.
 *
 * @param alternate the keys for the SASLprep form of the password if that form differs, because clients may compute
 *     their proof from either form. They have the same salts and iteration counts as the primary keys, because the
 *     server sends those before it knows which form the client uses. Null if the forms are equal, or if the password
 *     was set by a release without alternate keys and the server has not seen it in plain text since
 */
public record ScramKeys(
        ScramKey sha1,
        ScramKey sha256,
        ScramKey sha512,
        @Nullable ScramKeys alternate) {

    public ScramKeys {
        if (sha1.hash() != ScramHash.SHA_1
                || sha256.hash() != ScramHash.SHA_256
                || sha512.hash() != ScramHash.SHA_512) {
            throw new IllegalArgumentException("the keys do not match their hash functions");
        }
        if (alternate != null && (alternate.alternate != null || !haveSameSalts(alternate, sha1, sha256, sha512))) {
            throw new IllegalArgumentException("the alternate keys must have the same salts");
        }
    }

    /** Creates the keys of a password that has only one form. */
    public ScramKeys(ScramKey sha1, ScramKey sha256, ScramKey sha512) {
        this(sha1, sha256, sha512, null);
    }

    /** Returns whether each key has the same salt and iterations as its counterpart in {@code keys}. */
    public boolean hasSaltsOf(ScramKeys keys) {
        return haveSameSalts(this, keys.sha1, keys.sha256, keys.sha512);
    }

    private static boolean haveSameSalts(ScramKeys keys, ScramKey sha1, ScramKey sha256, ScramKey sha512) {
        return keys.sha1.hasSaltOf(sha1) && keys.sha256.hasSaltOf(sha256) && keys.sha512.hasSaltOf(sha512);
    }

    /** Returns these keys together with the alternate keys. */
    public ScramKeys withAlternate(ScramKeys alternate) {
        return new ScramKeys(sha1, sha256, sha512, alternate);
    }

    /** The key for a hash function. */
    public ScramKey of(ScramHash hash) {
        return switch (hash) {
            case SHA_1 -> sha1;
            case SHA_256 -> sha256;
            case SHA_512 -> sha512;
        };
    }

    /**
     * Writes the primary keys. Each consists of the iteration count and the length-prefixed salt, stored key and server
     * key.
     */
    public void encode(DataOutputStream out) throws IOException {
        encode(sha1, out);
        encode(sha256, out);
        encode(sha512, out);
    }

    /** Reads what {@link #encode} wrote; throws {@link IllegalArgumentException} when it is something else. */
    public static ScramKeys decode(DataInputStream in) throws IOException {
        return new ScramKeys(decode(ScramHash.SHA_1, in), decode(ScramHash.SHA_256, in), decode(ScramHash.SHA_512, in));
    }

    private static void encode(ScramKey key, DataOutputStream out) throws IOException {
        out.writeInt(key.iterations());
        encode(key.salt(), out);
        encode(key.storedKey(), out);
        encode(key.serverKey(), out);
    }

    private static void encode(byte[] octets, DataOutputStream out) throws IOException {
        out.writeByte(octets.length);
        out.write(octets);
    }

    private static ScramKey decode(ScramHash hash, DataInputStream in) throws IOException {
        int iterations = in.readInt();
        byte[] salt = octets(in);
        byte[] storedKey = octets(in);
        return new ScramKey(hash, salt, iterations, storedKey, octets(in));
    }

    private static byte[] octets(DataInputStream in) throws IOException {
        byte[] read = new byte[in.readUnsignedByte()];
        in.readFully(read);
        return read;
    }
}

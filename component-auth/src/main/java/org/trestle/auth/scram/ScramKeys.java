package org.trestle.auth.scram;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The SCRAM keys of one password, at most one for each hash function. A password that was set on this server has all of
 * them. An account that was imported from another server may have only some, and an account without a local password
 * has none.
 *
 * @param all the primary keys, weakest hash function first
 * @param alternate the keys for the password's second form. SASLprep changes some passwords, and a client may compute
 *     its proof from either form. These keys share the salts and iteration counts of the primary keys, because the
 *     server sends those before it knows which form the client uses. The value is null if the two forms are equal. It
 *     is also null for keys that were imported or set by an older release, until the server sees the password in plain
 *     text.
 */
public record ScramKeys(List<ScramKey> all, @Nullable ScramKeys alternate) {

    /** The keys of an account without a local password. No password matches them. */
    public static final ScramKeys NONE = new ScramKeys(List.of(), null);

    public ScramKeys {
        all = List.copyOf(all);
        for (int i = 1; i < all.size(); i++) {
            if (all.get(i - 1).hash().compareTo(all.get(i).hash()) >= 0) {
                throw new IllegalArgumentException("expected at most one key for each hash function, weakest first");
            }
        }
        if (alternate != null && (alternate.alternate != null || !haveSameSalts(alternate.all, all))) {
            throw new IllegalArgumentException("the alternate keys must have the same salts");
        }
    }

    /** Creates a key set with all three hash functions and no alternate keys. */
    public ScramKeys(ScramKey sha1, ScramKey sha256, ScramKey sha512) {
        this(List.of(sha1, sha256, sha512), null);
    }

    /** Creates a key set without alternate keys. The keys may be given in any order. */
    public static ScramKeys from(Collection<ScramKey> keys) {
        return new ScramKeys(
                keys.stream().sorted(Comparator.comparing(ScramKey::hash)).toList(), null);
    }

    /** Returns whether there is a key for every hash function. */
    public boolean isComplete() {
        return all.size() == ScramHash.values().length;
    }

    /** Returns the hash functions for which there is a key. */
    public Set<ScramHash> hashes() {
        Set<ScramHash> hashes = EnumSet.noneOf(ScramHash.class);
        all.forEach(key -> hashes.add(key.hash()));
        return hashes;
    }

    /** Returns whether each key has the same salt and iterations as its counterpart in {@code keys}. */
    public boolean hasSaltsOf(ScramKeys keys) {
        return haveSameSalts(all, keys.all);
    }

    private static boolean haveSameSalts(List<ScramKey> one, List<ScramKey> other) {
        return one.size() == other.size()
                && IntStream.range(0, one.size()).allMatch(i -> one.get(i).hasSaltOf(other.get(i)));
    }

    /** Returns these keys together with the alternate keys. */
    public ScramKeys withAlternate(ScramKeys alternate) {
        return new ScramKeys(all, alternate);
    }

    /** Returns the key for a hash function, or null if there is none. */
    public @Nullable ScramKey of(ScramHash hash) {
        for (ScramKey key : all) {
            if (key.hash() == hash) {
                return key;
            }
        }
        return null;
    }

    /** Returns the SHA-1 key, which must exist. */
    public ScramKey sha1() {
        return Objects.requireNonNull(of(ScramHash.SHA_1));
    }

    /** Returns the SHA-256 key, which must exist. */
    public ScramKey sha256() {
        return Objects.requireNonNull(of(ScramHash.SHA_256));
    }

    /** Returns the SHA-512 key, which must exist. */
    public ScramKey sha512() {
        return Objects.requireNonNull(of(ScramHash.SHA_512));
    }

    /**
     * Writes the SHA-1, SHA-256 and SHA-512 keys, which must all exist. The alternate keys are not written. Each key
     * consists of the iteration count and the length-prefixed salt, stored key and server key.
     */
    public void encode(DataOutputStream out) throws IOException {
        encode(sha1(), out);
        encode(sha256(), out);
        encode(sha512(), out);
    }

    /** Reads the keys that {@link #encode} wrote. Throws {@link IllegalArgumentException} if the data is malformed. */
    public static ScramKeys decode(DataInputStream in) throws IOException {
        return new ScramKeys(decode(ScramHash.SHA_1, in), decode(ScramHash.SHA_256, in), decode(ScramHash.SHA_512, in));
    }

    /**
     * Writes the keys of a set that may lack some hash functions. For each hash function, a flag says whether its key
     * follows. The alternate keys are not written.
     */
    public void encodeSubset(DataOutputStream out) throws IOException {
        for (ScramHash hash : ScramHash.values()) {
            ScramKey key = of(hash);
            out.writeBoolean(key != null);
            if (key != null) {
                encode(key, out);
            }
        }
    }

    /** Reads what {@link #encodeSubset} wrote. */
    public static ScramKeys decodeSubset(DataInputStream in) throws IOException {
        List<ScramKey> keys = new ArrayList<>();
        for (ScramHash hash : ScramHash.values()) {
            if (in.readBoolean()) {
                keys.add(decode(hash, in));
            }
        }
        return new ScramKeys(keys, null);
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

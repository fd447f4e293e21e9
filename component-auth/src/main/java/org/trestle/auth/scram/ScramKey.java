package org.trestle.auth.scram;

import java.util.Arrays;
import java.util.Base64;

/**
 * The stored form of a password for one hash function (RFC 5802 section 3). The arrays must not be modified.
 *
 * @param storedKey verifies a client's proof
 * @param serverKey proves to the client that the server knows the credentials
 * @param iterations the PBKDF2 iteration count, at least {@value #MIN_ITERATIONS}
 */
public record ScramKey(ScramHash hash, byte[] salt, int iterations, byte[] storedKey, byte[] serverKey) {

    /** The minimum PBKDF2 iteration count, as required by RFC 7677 section 4. */
    public static final int MIN_ITERATIONS = 4096;

    /** The maximum iteration count. A higher one would let one account keep a core busy for minutes. */
    public static final int MAX_ITERATIONS = 10_000_000;

    /** Maximum salt length in bytes. */
    public static final int MAX_SALT = 64;

    private static final int VERSION_OCTETS = 12;

    public ScramKey {
        if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
            throw new IllegalArgumentException("iterations are " + MIN_ITERATIONS + " to " + MAX_ITERATIONS);
        }
        if (salt.length == 0 || salt.length > MAX_SALT) {
            throw new IllegalArgumentException("a salt has 1 to " + MAX_SALT + " octets");
        }
        if (storedKey.length != hash.octets() || serverKey.length != hash.octets()) {
            throw new IllegalArgumentException("a key of " + hash + " has " + hash.octets() + " octets");
        }
    }

    /** Returns a value that identifies this key, and therefore changes with the password. It is not secret. */
    public String version() {
        return Base64.getEncoder()
                .encodeToString(Arrays.copyOf(ScramHash.SHA_256.hmac(serverKey, salt), VERSION_OCTETS));
    }

    /** Returns whether this key and {@code other} have the same hash function, salt and iteration count. */
    boolean hasSaltOf(ScramKey other) {
        return hash == other.hash && iterations == other.iterations && Arrays.equals(salt, other.salt);
    }

    @Override
    public String toString() {
        return "ScramKey[" + hash + ", iterations=" + iterations + "]";
    }
}

package org.trestle.auth.scram;

import java.util.Arrays;
import org.trestle.auth.keys.ClusterKey;

/**
 * Derives decoy SCRAM keys for accounts that do not exist. No password matches a decoy key. The decoy for a JID is the
 * same every time and on every node, so an unauthenticated client cannot tell it from a real key by repeating the
 * login.
 */
public final class DecoyScramKeys {
    private final ClusterKey key;
    private final int iterations;

    /**
     * Creates the decoy generator. {@code iterations} should equal the PBKDF2 iteration count of new passwords, so that
     * decoys look like real keys.
     */
    public DecoyScramKeys(ClusterKey key, int iterations) {
        this.key = key;
        this.iterations = iterations;
    }

    ScramKeys keys(String jid) {
        return new ScramKeys(key(ScramHash.SHA_1, jid), key(ScramHash.SHA_256, jid), key(ScramHash.SHA_512, jid));
    }

    ScramKey key(ScramHash hash, String jid) {
        byte[] salt = Arrays.copyOf(key.derive("scram salt " + hash, jid), KeyDerivation.SALT_OCTETS);
        byte[] nobodysKey = Arrays.copyOf(key.derive("scram key " + hash, jid), hash.octets());
        return new ScramKey(hash, salt, iterations, nobodysKey, nobodysKey);
    }
}

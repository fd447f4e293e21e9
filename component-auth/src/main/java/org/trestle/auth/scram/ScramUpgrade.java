package org.trestle.auth.scram;

import java.security.SecureRandom;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One SCRAM upgrade task (XEP-0480 section 3). The account lacks a key for one hash function, so the client hashes its
 * password with a new salt, and the server stores the resulting key.
 */
public final class ScramUpgrade {
    private final Credentials credentials;
    private final String jid;
    private final String passwordVersion;
    private final ScramHash hash;
    private final byte[] salt = new byte[KeyDerivation.SALT_OCTETS];

    /** @param passwordVersion identifies the password that the client has proved */
    public ScramUpgrade(
            Credentials credentials, String jid, String passwordVersion, ScramHash hash, SecureRandom random) {
        this.credentials = credentials;
        this.jid = jid;
        this.passwordVersion = passwordVersion;
        this.hash = hash;
        random.nextBytes(salt);
    }

    public static String taskName(ScramHash hash) {
        return "UPGR-" + hash.mechanism();
    }

    public String name() {
        return taskName(hash);
    }

    public byte[] salt() {
        return salt.clone();
    }

    public int iterations() {
        return KeyDerivation.ITERATIONS;
    }

    /**
     * Derives a key from the client's {@code SaltedPassword} and adds it to the account. Returns null if
     * {@code saltedPassword} has the wrong length.
     */
    public @Nullable CompletionStage<Void> store(byte[] saltedPassword) {
        return saltedPassword.length == hash.octets()
                ? credentials.addKey(
                        jid,
                        passwordVersion,
                        KeyDerivation.fromSaltedPassword(hash, saltedPassword, salt, iterations()))
                : null;
    }
}

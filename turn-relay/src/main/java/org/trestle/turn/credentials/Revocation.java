package org.trestle.turn.credentials;

/**
 * The revocation of a user's time-limited TURN credentials. Credentials issued before the revocation are refused, and
 * those issued after it are accepted.
 *
 * <p>Credentials count as issued afterwards if their username contains this revocation's generation number, or if their
 * password was derived from a newer shared key. The expiry in the username cannot serve this purpose, because any
 * holder of a shared key can choose any expiry.
 *
 * @param generation the number included in the usernames that are issued for this user after the revocation; unique
 *     among all revocations
 * @param upToEpoch the epoch (sequence number) of the newest shared key at the time of the revocation
 */
public record Revocation(long generation, int upToEpoch) {
    public Revocation {
        if (generation < 1) {
            throw new IllegalArgumentException("generations begin at 1");
        }
    }

    /**
     * Returns whether this revocation invalidates the given credentials.
     *
     * @param otherGeneration the generation number in their username
     * @param epoch the sequence number of the shared key from which their password was derived
     */
    boolean refuses(long otherGeneration, int epoch) {
        return otherGeneration < generation && epoch <= upToEpoch;
    }
}

package org.trestle.turn.credentials;

/**
 * The revocation of a user's time-limited credentials. It must distinguish credentials issued before the revocation
 * from those issued after it. The expiry cannot do that, because any holder of a shared key can choose any expiry.
 * Credentials count as newer if the username contains this revocation's generation number, or if the password was
 * derived from a newer key.
 *
 * @param generation the number included in the usernames that are issued for this user after the revocation; unique
 *     among all revocations
 * @param upToEpoch the epoch (sequence number) of the newest shared key at the time of the revocation; usernames of
 *     earlier generations are refused if their password was derived from this key or an older one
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

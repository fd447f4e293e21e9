package org.trestle.turn.credentials;

/**
 * The revocation of a user's time-limited credentials. Any holder of a shared key can compute a username with any
 * expiry, so the expiry does not show whether credentials were issued before or after the revocation. The generation in
 * the username, or the use of a newer key, does.
 *
 * @param generation the generation of the usernames issued for this user after the revocation; unique among all
 *     revocations
 * @param upToEpoch the newest key epoch at the time of the revocation; usernames of earlier generations are refused if
 *     their password was derived from this key or an older one
 */
public record Revocation(long generation, int upToEpoch) {
    public Revocation {
        if (generation < 1) {
            throw new IllegalArgumentException("generations begin at 1");
        }
    }

    /**
     * Returns whether this revocation applies to a username of {@code otherGeneration} that was issued with the key of
     * {@code epoch}.
     */
    boolean refuses(long otherGeneration, int epoch) {
        return otherGeneration < generation && epoch <= upToEpoch;
    }
}

package org.trestle.feature.edge;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.crypto.Hmac;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/**
 * Derives the TURN keys of one edge proxy from the cluster's keys. An attacker who compromises an edge can therefore
 * create credentials only for that edge's relay, and sees pseudonyms instead of JIDs. Each derived key keeps the epoch
 * (generation number) of its source key, so rotation, retirement and revocation work as on the nodes' relays.
 */
public final class EdgeCredentials {
    private static final int PSEUDONYM_BYTES = 12;

    private EdgeCredentials() {}

    /** Returns the derived TURN keys and the revocations that the edge proxy needs to verify credentials. */
    public static CredentialSnapshot forEdge(EdgeRecord edge, CredentialSnapshot cluster) {
        Map<String, Revocation> revoked = new HashMap<>();
        cluster.revoked().forEach((user, revocation) -> revoked.put(pseudonym(edge, user), revocation));
        return new CredentialSnapshot(
                Map.of(),
                cluster.keys().stream().map(key -> derive(edge, key)).toList(),
                revoked,
                cluster.timeLimited());
    }

    /**
     * Issues credentials for the edge's relay. Returns null if the cluster issues no time-limited credentials at the moment.
     *
     * @param loginReference the login with which the credentials end, or empty
     */
    public static @Nullable IssuedCredentials issue(
            EdgeRecord edge,
            CredentialSnapshot cluster,
            String user,
            String loginReference,
            Principal payer,
            Duration lifetime,
            Instant now) {
        TurnRestSharedSecret newest = cluster.newest();
        if (newest == null) {
            return null;
        }
        Revocation revocation = cluster.revoked().get(user);
        CredentialSnapshot relevant = new CredentialSnapshot(
                Map.of(),
                List.of(newest),
                revocation == null ? Map.of() : Map.of(user, revocation),
                cluster.timeLimited());
        String login = loginReference.isEmpty()
                ? ""
                : new EdgeLoginCipher(edge).encrypt(new EdgeLoginCipher.Login(user, loginReference));
        return forEdge(edge, relevant).issue(pseudonym(edge, user), login, cluster.shareOf(payer), lifetime, now);
    }

    private static TurnRestSharedSecret derive(EdgeRecord edge, TurnRestSharedSecret key) {
        byte[] derived = hmac(
                key.secret().getBytes(StandardCharsets.UTF_8),
                "trestle edge key " + edge.clusterIdentity().fingerprint());
        return new TurnRestSharedSecret(
                key.epoch(), Base64.getEncoder().encodeToString(derived), key.created(), key.retired());
    }

    /**
     * Returns the pseudonym that replaces a user's JID in TURN credentials for an edge proxy. It is an HMAC under a key
     * that the edge does not have, so the edge cannot test guessed JIDs.
     */
    private static String pseudonym(EdgeRecord edge, String user) {
        byte[] digest = hmac(edge.clusterIdentity().key().getEncoded(), "trestle edge user " + user);
        return Base64.getUrlEncoder().encodeToString(Arrays.copyOf(digest, PSEUDONYM_BYTES));
    }

    static byte[] hmac(byte[] key, String text) {
        return Hmac.of("HmacSHA256", key, text.getBytes(StandardCharsets.UTF_8));
    }
}

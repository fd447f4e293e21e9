package org.trestle.turn.relay;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.Integrity;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.PasswordAlgorithm;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;

/**
 * The server side of the long-term credential mechanism. It performs the checks of RFC 8489 section 9.2.4 in the
 * specified order. The operator sees the actual cause of each refusal, but all 401 responses look the same to the
 * client.
 *
 * <p>An expired credential cannot create an allocation, but it still authenticates the owner of an existing one,
 * because a call may outlast its credential.
 */
final class Authenticator {
    /** RFC 8489 section 14.3: fewer than 509 bytes. */
    private static final int MAX_USERNAME = 508;

    private static final int USERHASH_BYTES = 32;

    /** PASSWORD-ALGORITHMS as {@link org.trestle.turn.stun.StunWriter#passwordAlgorithms} writes it. */
    private static final byte[] OFFERED = {0, 2, 0, 0, 0, 1, 0, 0};

    /**
     * A dummy password of typical length. It is turned into a key like a real password, but never authenticates a
     * request.
     */
    private static final String NOBODYS = "0123456789abcdefghijklmnopqr";

    private final RelayCredentials credentials;
    private final String realmText;
    private final byte[] realm;
    private final Nonces nonces;
    private final Integrity integrity;
    private final Answers answers;
    private final RelayClock clock;
    private @Nullable String withdrawn;

    Authenticator(Relay.Parts parts, Nonces nonces, Integrity integrity, Answers answers) {
        this.credentials = parts.credentials();
        this.realmText = parts.settings().realm();
        this.realm = realmText.getBytes(StandardCharsets.UTF_8);
        this.clock = parts.clock();
        this.nonces = nonces;
        this.integrity = integrity;
        this.answers = answers;
    }

    /** Authenticates {@code request}. Returns null if it was refused, in which case it has already been answered. */
    @Nullable
    Proof authenticate(ClientLeg leg, StunMessage request) {
        withdrawn = null;
        if (!request.has(AttributeType.MESSAGE_INTEGRITY) && !request.has(AttributeType.MESSAGE_INTEGRITY_SHA256)) {
            answers.challenge(leg, request, null, Refusal.CHALLENGE, "");
            return null;
        }
        byte[] name = request.value(AttributeType.USERNAME);
        byte[] hash = request.value(AttributeType.USERHASH);
        byte[] nonce = request.value(AttributeType.NONCE);
        byte[] claimedRealm = request.value(AttributeType.REALM);
        String shown = name == null ? null : new String(name, StandardCharsets.UTF_8);
        String wrong = incomplete(name, hash, nonce, claimedRealm);
        if (nonce == null || !wrong.isEmpty()) {
            answers.refuseUnproved(leg, request, shown, Refusal.BAD_REQUEST, wrong);
            return null;
        }
        PasswordAlgorithm algorithm = algorithm(request, nonce);
        if (algorithm == null) {
            answers.refuseUnproved(
                    leg, request, shown, Refusal.BAD_REQUEST, "password algorithms other than those offered");
            return null;
        }
        if (!Arrays.equals(claimedRealm, realm)) {
            answers.challenge(leg, request, shown, Refusal.WRONG_REALM, "");
            return null;
        }
        RelayCredentials.Answer answer = name != null ? credentials.byName(name) : byHash(hash);
        Proof proof = answer instanceof RelayCredentials.Known known
                ? prove(leg, request, known, algorithm)
                : unknown(leg, request, shown, (RelayCredentials.Unknown) answer, algorithm);
        if (proof != null && nonces.verify(nonce, leg.fiveTuple(), clock.nanos()) == Nonces.Verdict.STALE) {
            answers.challenge(leg, request, proof.user().username(), Refusal.STALE_NONCE, "");
            return null;
        }
        return proof;
    }

    /**
     * Returns the username if the last request was correctly signed with credentials that the operator has withdrawn,
     * otherwise null.
     */
    @Nullable
    String withdrawn() {
        return withdrawn;
    }

    private RelayCredentials.Answer byHash(byte @Nullable [] hash) {
        return credentials.byHash(hash == null ? new byte[0] : hash);
    }

    /** Describes a missing or invalid authentication attribute. Returns an empty string if there is none. */
    private static String incomplete(
            byte @Nullable [] name, byte @Nullable [] hash, byte @Nullable [] nonce, byte @Nullable [] claimedRealm) {
        if (nonce == null || claimedRealm == null) {
            return "signed, but without " + (nonce == null ? "NONCE" : "REALM");
        }
        if ((name == null) == (hash == null)) {
            return name == null ? "signed, but without USERNAME or USERHASH" : "both USERNAME and USERHASH";
        }
        if (name != null && (name.length == 0 || name.length > MAX_USERNAME)) {
            return "USERNAME has " + name.length + " bytes";
        }
        return hash != null && hash.length != USERHASH_BYTES ? "USERHASH has " + hash.length + " bytes" : "";
    }

    /** Returns the algorithm from which the key was derived, or null if the selection was tampered with in transit. */
    private static @Nullable PasswordAlgorithm algorithm(StunMessage request, byte[] nonce) {
        byte[] chosen = request.value(AttributeType.PASSWORD_ALGORITHM);
        byte[] offered = request.value(AttributeType.PASSWORD_ALGORITHMS);
        if (Nonces.cookieOf(nonce).isEmpty() || (chosen == null && offered == null)) {
            return PasswordAlgorithm.MD5;
        }
        if (chosen == null || chosen.length != 4 || chosen[2] != 0 || chosen[3] != 0) {
            return null;
        }
        int number = ((chosen[0] & 0xff) << 8) | (chosen[1] & 0xff);
        return Arrays.equals(offered, OFFERED) ? PasswordAlgorithm.of(number) : null;
    }

    private @Nullable Proof prove(
            ClientLeg leg, StunMessage request, RelayCredentials.Known user, PasswordAlgorithm algorithm) {
        for (RelayCredentials.Key key : user.keys()) {
            byte[] bytes = key.bytes(algorithm);
            if (bytes != null && integrity.check(request, bytes) == Integrity.Check.RIGHT) {
                return new Proof(user, key.label(), bytes, request.has(AttributeType.PASSWORD_ALGORITHM));
            }
        }
        Signed signed = signedWith(request, user.retired(), algorithm);
        if (signed == null) {
            answers.challenge(
                    leg, request, user.username(), Refusal.WRONG_PASSWORD, credentials.mismatch(user.username()));
            return null;
        }
        return outdated(leg, request, user.username(), signed);
    }

    private @Nullable Proof unknown(
            ClientLeg leg,
            StunMessage request,
            @Nullable String shown,
            RelayCredentials.Unknown answer,
            PasswordAlgorithm algorithm) {
        if (answer.retired().isEmpty()) {
            // Do as much work as for a known user, so that timing does not reveal which users exist.
            byte[] name = request.value(AttributeType.USERNAME);
            integrity.check(request, LongTermKey.of(algorithm, name == null ? OFFERED : name, realmText, NOBODYS));
        }
        Signed signed = signedWith(request, answer.retired(), algorithm);
        if (signed == null) {
            answers.challenge(leg, request, shown, answer.reason(), answer.detail());
            return null;
        }
        return outdated(leg, request, shown, signed);
    }

    /** A key that is no longer valid, and the key bytes with which a request was signed. */
    private record Signed(RelayCredentials.Retired retired, byte[] key) {}

    private @Nullable Signed signedWith(
            StunMessage request, List<RelayCredentials.Retired> keys, PasswordAlgorithm algorithm) {
        for (RelayCredentials.Retired retired : keys) {
            byte[] bytes = retired.key().bytes(algorithm);
            if (bytes != null && integrity.check(request, bytes) == Integrity.Check.RIGHT) {
                return new Signed(retired, bytes);
            }
        }
        return null;
    }

    /**
     * Accepts a key that has merely expired, unless the request is an Allocate. Otherwise refuses the request with the
     * key's reason.
     */
    private @Nullable Proof outdated(ClientLeg leg, StunMessage request, @Nullable String username, Signed signed) {
        RelayCredentials.Retired retired = signed.retired();
        if (username != null && retired.reason().isExpiry() && request.method() != StunMethod.ALLOCATE) {
            RelayCredentials.Known user = RelayCredentials.Known.expired(username, retired.key());
            boolean sha256 = request.has(AttributeType.PASSWORD_ALGORITHM);
            return new Proof(user, retired.key().label(), signed.key(), sha256);
        }
        answers.challenge(leg, request, username, retired.reason(), retired.detail());
        withdrawn = retired.reason().isWithdrawal() ? username : null;
        return null;
    }
}

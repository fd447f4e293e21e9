package org.trestle.turn.relay;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.MessageIntegrity;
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
final class TurnAuthenticator {
    /** The maximum size of a username. RFC 8489 section 14.3 requires fewer than 509 bytes. */
    private static final int MAX_USERNAME = 508;

    private static final int USERHASH_BYTES = 32;

    /**
     * The encoded value of the PASSWORD-ALGORITHMS attribute that this relay offers: SHA-256, then MD5. It must match
     * what {@link org.trestle.turn.stun.StunWriter#passwordAlgorithms} writes.
     */
    private static final byte[] OFFERED = {0, 2, 0, 0, 0, 1, 0, 0};

    /**
     * A dummy password of typical length. For an unknown user, a key is derived from it so that the check takes as long
     * as for a known user. It never authenticates a request.
     */
    private static final String DUMMY_PASSWORD = "0123456789abcdefghijklmnopqr";

    private final RelayCredentials credentials;
    private final String realmText;
    private final byte[] realm;
    private final TurnNonces nonces;
    private final MessageIntegrity integrity;
    private final TurnResponder answers;
    private final RelayClock clock;
    private @Nullable String withdrawn;

    TurnAuthenticator(
            Relay.Dependencies dependencies, TurnNonces nonces, MessageIntegrity integrity, TurnResponder answers) {
        this.credentials = dependencies.credentials();
        this.realmText = dependencies.settings().realm();
        this.realm = realmText.getBytes(StandardCharsets.UTF_8);
        this.clock = dependencies.clock();
        this.nonces = nonces;
        this.integrity = integrity;
        this.answers = answers;
    }

    /** Authenticates {@code request}. Returns null if it was refused, in which case it has already been answered. */
    @Nullable
    VerifiedCredential authenticate(TurnClientTransport leg, StunMessage request) {
        withdrawn = null;
        if (!request.has(AttributeType.MESSAGE_INTEGRITY) && !request.has(AttributeType.MESSAGE_INTEGRITY_SHA256)) {
            answers.challenge(leg, request, null, RelayRefusal.CHALLENGE, "");
            return null;
        }
        byte[] name = request.value(AttributeType.USERNAME);
        byte[] hash = request.value(AttributeType.USERHASH);
        byte[] nonce = request.value(AttributeType.NONCE);
        byte[] claimedRealm = request.value(AttributeType.REALM);
        String displayName = name == null ? null : new String(name, StandardCharsets.UTF_8);
        String attributeError = validateAttributes(name, hash, nonce, claimedRealm);
        if (nonce == null || !attributeError.isEmpty()) {
            answers.refuseUnauthenticated(leg, request, displayName, RelayRefusal.BAD_REQUEST, attributeError);
            return null;
        }
        PasswordAlgorithm algorithm = algorithm(request, nonce);
        if (algorithm == null) {
            answers.refuseUnauthenticated(
                    leg,
                    request,
                    displayName,
                    RelayRefusal.BAD_REQUEST,
                    "password algorithms other than those offered");
            return null;
        }
        if (!Arrays.equals(claimedRealm, realm)) {
            answers.challenge(leg, request, displayName, RelayRefusal.WRONG_REALM, "");
            return null;
        }
        RelayCredentials.LookupResult answer = name != null ? credentials.byName(name) : byHash(hash);
        VerifiedCredential proof = answer instanceof RelayCredentials.KnownUser known
                ? verifyKnownUser(leg, request, known, algorithm)
                : verifyUnknownUser(leg, request, displayName, (RelayCredentials.UnknownUser) answer, algorithm);
        if (proof != null && nonces.verify(nonce, leg.fiveTuple(), clock.nanos()) == TurnNonces.Verdict.STALE) {
            answers.challenge(leg, request, proof.user().username(), RelayRefusal.STALE_NONCE, "");
            return null;
        }
        return proof;
    }

    /**
     * Returns the username of the most recent request if that request was signed with credentials that the operator has
     * invalidated, for example by a revocation. Returns null for any other request.
     */
    @Nullable
    String withdrawn() {
        return withdrawn;
    }

    private RelayCredentials.LookupResult byHash(byte @Nullable [] hash) {
        return credentials.byHash(hash == null ? new byte[0] : hash);
    }

    /**
     * Checks the USERNAME, USERHASH, NONCE and REALM attributes of a signed request. Returns a description of the first
     * problem, or an empty string if there is no problem.
     */
    private static String validateAttributes(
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

    /**
     * Returns the password algorithm with which the client derived its key. Returns null if PASSWORD-ALGORITHM is
     * invalid, or if PASSWORD-ALGORITHMS differs from what this relay offered, which indicates tampering in transit.
     */
    private static @Nullable PasswordAlgorithm algorithm(StunMessage request, byte[] nonce) {
        byte[] chosen = request.value(AttributeType.PASSWORD_ALGORITHM);
        byte[] offered = request.value(AttributeType.PASSWORD_ALGORITHMS);
        if (TurnNonces.cookieOf(nonce).isEmpty() || (chosen == null && offered == null)) {
            return PasswordAlgorithm.MD5;
        }
        if (chosen == null || chosen.length != 4 || chosen[2] != 0 || chosen[3] != 0) {
            return null;
        }
        int number = ((chosen[0] & 0xff) << 8) | (chosen[1] & 0xff);
        return Arrays.equals(offered, OFFERED) ? PasswordAlgorithm.of(number) : null;
    }

    private @Nullable VerifiedCredential verifyKnownUser(
            TurnClientTransport leg,
            StunMessage request,
            RelayCredentials.KnownUser user,
            PasswordAlgorithm algorithm) {
        for (RelayCredentials.Key key : user.keys()) {
            byte[] bytes = key.bytes(algorithm);
            if (bytes != null && integrity.check(request, bytes) == MessageIntegrity.Check.RIGHT) {
                return new VerifiedCredential(user, key.label(), bytes, request.has(AttributeType.PASSWORD_ALGORITHM));
            }
        }
        RetiredKeyMatch signed = signedWith(request, user.retired(), algorithm);
        if (signed == null) {
            refuseGuess(
                    leg, request, user.username(), RelayRefusal.WRONG_PASSWORD, credentials.mismatch(user.username()));
            return null;
        }
        return handleRetiredKey(leg, request, user.username(), signed);
    }

    private @Nullable VerifiedCredential verifyUnknownUser(
            TurnClientTransport leg,
            StunMessage request,
            @Nullable String displayName,
            RelayCredentials.UnknownUser answer,
            PasswordAlgorithm algorithm) {
        if (answer.retired().isEmpty()) {
            // Do as much work as for a known user, so that timing does not reveal which users exist.
            byte[] name = request.value(AttributeType.USERNAME);
            integrity.check(
                    request, LongTermKey.of(algorithm, name == null ? OFFERED : name, realmText, DUMMY_PASSWORD));
        }
        RetiredKeyMatch signed = signedWith(request, answer.retired(), algorithm);
        if (signed == null) {
            refuseGuess(leg, request, displayName, answer.reason(), answer.detail());
            return null;
        }
        return handleRetiredKey(leg, request, displayName, signed);
    }

    /**
     * Refuses wrong credentials. The log says if the packet's source may be forged, so that the shipped fail2ban filter does not ban
     * that address. Only a nonce proves the source of a UDP packet.
     */
    private void refuseGuess(
            TurnClientTransport leg,
            StunMessage request,
            @Nullable String username,
            RelayRefusal reason,
            String detail) {
        byte[] nonce = request.value(AttributeType.NONCE);
        boolean isVerified = leg.fiveTuple().transport().isConnected()
                || (nonce != null && nonces.verify(nonce, leg.fiveTuple(), clock.nanos()) == TurnNonces.Verdict.FRESH);
        String unverified = "the sender's address is unverified; " + (detail.isEmpty() ? reason.description() : detail);
        answers.challenge(leg, request, username, reason, isVerified ? detail : unverified);
    }

    /**
     * A no longer valid key that matches a request's signature, together with the derived key bytes that verified the
     * signature.
     */
    private record RetiredKeyMatch(RelayCredentials.RetiredKey retired, byte[] key) {}

    private @Nullable RetiredKeyMatch signedWith(
            StunMessage request, List<RelayCredentials.RetiredKey> keys, PasswordAlgorithm algorithm) {
        for (RelayCredentials.RetiredKey retired : keys) {
            byte[] bytes = retired.key().bytes(algorithm);
            if (bytes != null && integrity.check(request, bytes) == MessageIntegrity.Check.RIGHT) {
                return new RetiredKeyMatch(retired, bytes);
            }
        }
        return null;
    }

    /**
     * Handles a request that was signed with a key that is no longer valid. If the credential has only expired, every
     * request except Allocate is accepted. In all other cases, the request is refused and the result is null.
     */
    private @Nullable VerifiedCredential handleRetiredKey(
            TurnClientTransport leg, StunMessage request, @Nullable String username, RetiredKeyMatch signed) {
        RelayCredentials.RetiredKey retired = signed.retired();
        if (username != null && retired.reason().isExpiry() && request.method() != StunMethod.ALLOCATE) {
            RelayCredentials.KnownUser user = RelayCredentials.KnownUser.expired(username, retired.key());
            boolean sha256 = request.has(AttributeType.PASSWORD_ALGORITHM);
            return new VerifiedCredential(user, retired.key().label(), signed.key(), sha256);
        }
        answers.challenge(leg, request, username, retired.reason(), retired.detail());
        withdrawn = retired.reason().isWithdrawal() ? username : null;
        return null;
    }
}

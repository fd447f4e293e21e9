package org.trestle.auth.sasl;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.fast.FastToken;
import org.trestle.auth.fast.FastTokenSlots;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.auth.fast.HashedTokenMechanism;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.base.prep.CredentialNormalizer;

/**
 * The part of one SASL2 login that concerns FAST (XEP-0484): it verifies a token, and issues, rotates or invalidates
 * tokens after the authentication. Calls are sequential.
 */
public final class FastLogin {
    private static final int PROOF_OCTETS = 32;
    private static final int MAX_DESCRIPTION_CHARS = 100;

    /**
     * What the client has sent about FAST.
     *
     * @param userAgentId the ID of the client installation
     * @param description the client's software and device
     * @param requestedMechanism the mechanism for which the client requests a token, or null
     * @param invalidate whether the client's tokens are to be deleted after it has logged in with one
     */
    public record Parameters(
            String userAgentId,
            String description,
            @Nullable String requestedMechanism,
            boolean invalidate) {}

    private final FastTokenStore store;
    private final LoginRateLimiter attempts;
    private final SaslOffer offer;
    private final Parameters parameters;

    /**
     * The client's stored tokens and, in {@code used}, the one with which it authenticated. Both are null if the client
     * did not log in with a FAST token.
     */
    private @Nullable FastTokenSlots verified;

    private @Nullable FastToken used;

    FastLogin(FastTokenStore store, LoginRateLimiter attempts, SaslOffer offer, Parameters parameters) {
        this.store = store;
        this.attempts = attempts;
        this.offer = offer;
        this.parameters = parameters;
    }

    /**
     * Returns the names of the FAST token mechanisms that a connection supports. A captured token login can be
     * replayed, so these mechanisms are offered only where PLAIN is allowed: with TLS, or where plaintext is explicitly
     * permitted.
     */
    static List<String> mechanisms(SaslConnectionProperties channel) {
        return Arrays.stream(HashedTokenMechanism.values())
                .filter(mechanism ->
                        (channel.secured() || channel.plainAllowed()) && mechanism.isPossible(channel.bindings()))
                .map(HashedTokenMechanism::saslName)
                .toList();
    }

    /** Begins an exchange with a token. Returns null if the mechanism is not one of the offered token mechanisms. */
    public @Nullable SaslExchange start(String name) {
        HashedTokenMechanism mechanism = offered(name);
        return mechanism == null ? null : response -> CompletableFuture.completedFuture(verify(mechanism, response));
    }

    private @Nullable HashedTokenMechanism offered(@Nullable String name) {
        return name != null && mechanisms(offer.channel()).contains(name) ? HashedTokenMechanism.named(name) : null;
    }

    /** Verifies the only message of the mechanism: the user name, a zero byte and the proof. */
    private SaslStep verify(HashedTokenMechanism mechanism, byte[] message) {
        int separator = message.length - PROOF_OCTETS - 1;
        if (separator < 1 || message[separator] != 0) {
            return new SaslStep.Failure(
                    LoginRefusal.MALFORMED, "malformed initial response for " + mechanism.saslName());
        }
        String username;
        try {
            username = CredentialNormalizer.username(new String(message, 0, separator, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException invalid) {
            return new SaslStep.Failure(LoginRefusal.MALFORMED, String.valueOf(invalid.getMessage()));
        }
        String jid = username + "@" + offer.domain();
        // A token cannot be guessed, so the limits on guessing do not apply, and a valid one does not reset them.
        byte[] proof = Arrays.copyOfRange(message, separator + 1, message.length);
        ChannelBindings bindings = offer.channel().bindings();
        FastTokenSlots client = store.read(jid, device(jid));
        for (FastToken token : client.tokens()) {
            if (token.mechanism() == mechanism
                    && MessageDigest.isEqual(mechanism.proof(token.secret(), "Initiator", bindings), proof)
                    && store.hasCurrentPassword(jid, token)) {
                if (store.isExpired(token)) {
                    return SaslStep.Failure.of(LoginRefusal.FAST_TOKEN_EXPIRED, jid);
                }
                verified = client;
                used = token;
                byte[] response = Objects.requireNonNull(mechanism.proof(token.secret(), "Responder", bindings));
                return new SaslStep.Success(response, username, token.until(), false, token.passwordVersion(), true);
            }
        }
        boolean admitted = attempts.admitsInvalidToken(
                offer.channel().peer(), offer.channel().edge(), jid);
        return SaslStep.Failure.of(admitted ? LoginRefusal.FAST_TOKEN : LoginRefusal.TOO_MANY_FAILURES, jid);
    }

    /** Returns the name of the client installation. */
    public String device(String jid) {
        return FastTokenStore.clientName(jid, parameters.userAgentId());
    }

    /** Returns whether the client has authenticated with a token that has been deleted since. */
    public boolean isTokenRevoked(String jid) {
        return used != null && !store.read(jid, device(jid)).tokens().contains(used);
    }

    /**
     * Updates the client's FAST tokens after a successful authentication. Completes with the newly issued token, if
     * any, once it is replicated. If a new token cannot be stored, the result is empty and the login proceeds without
     * one. The stage fails only if the client asked to invalidate its tokens and that could not be committed.
     */
    public CompletionStage<Optional<FastToken>> finish(SaslStep.Success success) {
        String jid = success.username() + "@" + offer.domain();
        FastTokenSlots before = verified != null ? verified : store.read(jid, device(jid));
        boolean invalidate = used != null && parameters.invalidate();
        HashedTokenMechanism mechanism = offered(parameters.requestedMechanism());
        if (mechanism == null && used != null && !invalidate && store.isDueForRotation(used)) {
            mechanism = used.mechanism();
        }
        FastToken issued = mechanism == null || !success.allowsToken()
                ? null
                : store.create(jid, mechanism, success.passwordVersion(), success.until(), used);
        boolean firstUse = used != null && used.equals(before.next());
        if (issued == null && !firstUse && !invalidate) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        // Keep the client's previous token valid until the client has used the newly issued one, because the response
        // with the new token may never reach it.
        FastToken current = invalidate ? null : firstUse ? used : before.current();
        CompletionStage<Boolean> written =
                store.write(jid, new FastTokenSlots(before.client(), description(), current, issued, before.version()));
        return (invalidate ? written.thenCompose(FastLogin::requireWritten) : written.exceptionally(failure -> false))
                .thenApply(stored -> Optional.ofNullable(stored ? issued : null));
    }

    private static CompletionStage<Boolean> requireWritten(boolean written) {
        return written
                ? CompletableFuture.completedFuture(true)
                : CompletableFuture.failedFuture(
                        new IllegalStateException("the client's tokens were changed concurrently"));
    }

    private String description() {
        String text = parameters.description().strip();
        return text.substring(0, Math.min(text.length(), MAX_DESCRIPTION_CHARS)).replaceAll("\\p{C}", " ");
    }
}

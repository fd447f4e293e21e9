package org.trestle.auth.sasl;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.scram.Credentials;
import org.trestle.base.prep.CredentialNormalizer;

/**
 * The SASL mechanism EXTERNAL (RFC 4422 appendix A), which authenticates a client by its certificate as in XEP-0178
 * section 2.
 */
final class ExternalExchange implements SaslExchange {
    private final List<String> accounts;
    private final Credentials credentials;
    private final @Nullable Instant until;
    private boolean over;

    /**
     * @param accounts the bare JIDs in the stream's domain that the certificate identifies; at least one
     * @param until when the certificate expires, or null if unknown
     */
    ExternalExchange(List<String> accounts, Credentials credentials, @Nullable Instant until) {
        this.accounts = accounts;
        this.credentials = credentials;
        this.until = until;
    }

    @Override
    public CompletionStage<SaslStep> begin() {
        return CompletableFuture.completedFuture(new SaslStep.Challenge(new byte[0]));
    }

    @Override
    public CompletionStage<SaslStep> respond(byte[] response) {
        SaslStep step =
                over ? failure(LoginRefusal.MALFORMED, "this exchange is over; begin a new one") : step(response);
        over = true;
        return CompletableFuture.completedFuture(step);
    }

    private SaslStep step(byte[] response) {
        List<String> existing = accounts.stream().filter(this::exists).toList();
        if (response.length > 0) {
            String requestedJid = jid(response);
            if (requestedJid == null || !accounts.contains(requestedJid)) {
                return failure(LoginRefusal.OTHER_IDENTITY, "the certificate does not identify that account");
            }
            existing = existing.stream().filter(requestedJid::equals).toList();
        }
        if (existing.isEmpty()) {
            SaslStep blockedFailure = accounts.size() == 1 ? blockedFailure(accounts.get(0)) : null;
            return blockedFailure != null
                    ? blockedFailure
                    : failure(LoginRefusal.CERTIFICATE, LoginRefusal.CERTIFICATE.peerText());
        }
        if (existing.size() > 1) {
            return failure(
                    LoginRefusal.OTHER_IDENTITY,
                    "the certificate identifies several accounts; specify one as the authorization identity");
        }
        String jid = existing.get(0);
        return new SaslStep.Success(new byte[0], jid.substring(0, jid.indexOf('@')), until);
    }

    private boolean exists(String jid) {
        try {
            return credentials.keys(jid) != null;
        } catch (IllegalStateException unreadable) {
            return false;
        }
    }

    private @Nullable SaslStep blockedFailure(String jid) {
        Credentials.BlockedAccount closed;
        try {
            closed = credentials.blocked(jid);
        } catch (IllegalStateException unreadable) {
            return null;
        }
        return closed == null ? null : SaslStep.Failure.of(closed.reason().refusal(), jid);
    }

    private static @Nullable String jid(byte[] authzid) {
        try {
            return CredentialNormalizer.bareJid(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(authzid))
                    .toString());
        } catch (CharacterCodingException | IllegalArgumentException notAJid) {
            return null;
        }
    }

    private SaslStep failure(LoginRefusal cause, String text) {
        return new SaslStep.Failure(cause, text, accounts.size() == 1 ? accounts.get(0) : null);
    }
}

package org.trestle.operations.certificates.acme;

import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.Certificates.KeyAndCertificate;

/**
 * Generates TLS-ALPN-01 validation certificates (RFC 8737 3) on demand from the replicated challenges, so any node can
 * respond. Generation takes about a millisecond and happens once per challenge.
 */
final class AcmeChallengeKeyManager extends X509ExtendedKeyManager {
    private final AcmeChallengeStore challenges;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, KeyAndCertificate> certificates = new ConcurrentHashMap<>();

    AcmeChallengeKeyManager(AcmeChallengeStore challenges) {
        this.challenges = challenges;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        if (!keyType.startsWith("EC")
                || engine == null
                || !(engine.getHandshakeSession() instanceof ExtendedSSLSession session)) {
            return null;
        }
        for (SNIServerName name : session.getRequestedServerNames()) {
            if (name instanceof SNIHostName host) {
                return alias(host.getAsciiName());
            }
        }
        return null;
    }

    /**
     * Returns the key alias of the validation certificate for a DNS name, or null if the name has no pending challenge.
     * The alias is the challenge's token. The certificate is generated on first use.
     */
    private @Nullable String alias(String name) {
        AcmeChallengeStore.Challenge pending = challenges.of(name);
        if (pending == null) {
            return null;
        }
        if (!certificates.containsKey(pending.token())) {
            certificates.keySet().removeIf(token -> challenges.authorization(token) == null);
            certificates.put(pending.token(), make(pending));
        }
        return pending.token();
    }

    private KeyAndCertificate make(AcmeChallengeStore.Challenge challenge) {
        byte[] digest = Digests.sha256().digest(challenge.authorization().getBytes(StandardCharsets.US_ASCII));
        return Certificates.acmeChallenge(challenge.name(), digest, Instant.now(), random);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        KeyAndCertificate found = certificates.get(alias);
        return found == null ? null : new X509Certificate[] {found.certificate()};
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        KeyAndCertificate found = certificates.get(alias);
        return found == null ? null : found.key();
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
    }

    @Override
    public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[0];
    }

    @Override
    public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[0];
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
    }
}

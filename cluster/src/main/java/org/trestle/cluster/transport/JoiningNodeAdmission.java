package org.trestle.cluster.transport;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.time.Timers;

/** Admits joining nodes while the policy allows it, with a concurrency limit and a rate limit. Thread-safe. */
final class JoiningNodeAdmission {
    private static final long MINUTE_NANOS = 60_000_000_000L;

    private final Object lock = new Object();
    private final Timers timers;
    private final TransportLimits limits;
    private final Map<String, BiFunction<JoiningNode, byte[], CompletionStage<byte[]>>> handlers =
            new ConcurrentHashMap<>();
    private volatile JoinPolicy policy = JoinPolicy.CLOSED;
    private int openConnections;
    private int thisMinute;
    private long minuteBegan;

    JoiningNodeAdmission(Timers timers, TransportLimits limits) {
        this.timers = timers;
        this.limits = limits;
        this.minuteBegan = timers.nanos();
    }

    void policy(JoinPolicy next) {
        policy = next;
    }

    void handle(String subject, BiFunction<JoiningNode, byte[], CompletionStage<byte[]>> handler) {
        handlers.put(subject, handler);
    }

    @Nullable
    BiFunction<JoiningNode, byte[], CompletionStage<byte[]>> handler(String subject) {
        return handlers.get(subject);
    }

    /** Returns the TLS engine for a joining node of this kind, or null if none is admitted now. */
    @Nullable
    SSLEngine engine(JoinAuthenticationMethod kind, PeerTls tls) {
        JoinPolicy now = policy;
        if (kind == JoinAuthenticationMethod.INVITED) {
            return now.open() ? PeerTls.engine(tls.forInvited(), false) : null;
        }
        TlsCredential own = now.credential();
        if (own == null) {
            return null;
        }
        SSLEngine engine = PeerTls.engine(PeerTls.context(own, ChainTrustManager.pinned(now::trusted)), false);
        engine.setNeedClientAuth(true);
        return engine;
    }

    /**
     * Returns the certificate that this node presents to a joining node of this kind, or null if the policy has changed
     * in the meantime.
     */
    @Nullable
    X509Certificate presentedCertificate(JoinAuthenticationMethod kind, PeerTls tls) {
        TlsCredential own = kind == JoinAuthenticationMethod.INVITED ? tls.credential() : policy.credential();
        return own == null ? null : own.chain().get(0);
    }

    /** Verifies, after the TLS handshake, that a joining node's certificate is still in the trust bundle. */
    void check(X509Certificate certificate) throws CertificateException {
        if (!policy.trusted(certificate)) {
            throw new CertificateException("the certificate is not in the trust bundle");
        }
    }

    boolean enter() {
        synchronized (lock) {
            long now = timers.nanos();
            if (now - minuteBegan >= MINUTE_NANOS) {
                minuteBegan = now;
                thisMinute = 0;
            }
            if (openConnections >= limits.joinConnections() || thisMinute >= limits.joinsPerMinute()) {
                return false;
            }
            openConnections++;
            thisMinute++;
            return true;
        }
    }

    void leave() {
        synchronized (lock) {
            openConnections--;
        }
    }
}

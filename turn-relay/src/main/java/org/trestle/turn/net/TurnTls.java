package org.trestle.turn.net;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.lang.invoke.MethodHandles;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * The configuration of TLS (1.2 and 1.3) and DTLS (1.2) for clients. To change certificates, give the relay a new
 * instance.
 */
public final class TurnTls {

    /** The ALPN name of TURN (RFC 7443). Clients that offer no name are also accepted. */
    public static final String ALPN_TURN = "stun.turn";

    /** The ALPN name of STUN without TURN (RFC 7443). */
    public static final String ALPN_STUN = "stun.nat-discovery";

    /**
     * The number of DTLS contexts, a power of two. Contexts are created on first use.
     *
     * <p>Many contexts are used to prevent amplification attacks. A handshake cookie is valid only in the context that
     * issued it, and a secret hash of the client's address selects the context. An attacker who spoofs a victim's
     * address cannot predict the victim's context, and so must send a cookie from every context. The number is chosen
     * so that this costs the attacker more traffic than the victim receives (a few kilobytes, retransmitted a few
     * times).
     */
    static final int DTLS_CONTEXTS = 1_024;

    /**
     * The number of sessions cached for resumption: in each DTLS context, and (the next constant) in the TLS context.
     */
    private static final int DTLS_SESSIONS = 1;

    private static final int TLS_SESSIONS = 4_096;

    private final SslContext tls;
    private final KeyManager keys;
    private final AtomicReferenceArray<@Nullable SSLContext> dtls = new AtomicReferenceArray<>(DTLS_CONTEXTS);
    private final long secret = new SecureRandom().nextLong();

    private TurnTls(SslContext tls, KeyManager keys) {
        this.tls = tls;
        this.keys = keys;
    }

    /**
     * Creates a configuration whose key manager selects the certificate for each handshake by the requested name (SNI).
     *
     * @throws GeneralSecurityException if this Java runtime lacks DTLS or the keys are unusable
     */
    public static TurnTls of(KeyManager keys) throws GeneralSecurityException, SSLException {
        TurnTls created = new TurnTls(streams(keys), keys);
        created.dtls.set(0, context(keys));
        return created;
    }

    /**
     * Initializes netty's TLS support in advance. This is slow because netty reads all CA certificates of the host,
     * although none is used.
     */
    public static void load() {
        try {
            MethodHandles.lookup().ensureInitialized(JdkSslContext.class);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException("the class is public and must be accessible", impossible);
        }
    }

    private static SSLContext context(KeyManager keys) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("DTLSv1.2");
        context.init(new KeyManager[] {keys}, new TrustManager[0], null);
        context.getServerSessionContext().setSessionCacheSize(DTLS_SESSIONS);
        return context;
    }

    /**
     * Creates only the TLS context, without DTLS, for a port that the relay shares with other protocols; see
     * {@link RelayServer#adopt}. It wraps a JDK context instead of using netty's builder. The builder first runs a
     * self-test with its own key, which takes longer than the rest of the setup.
     */
    public static SslContext streams(KeyManager keys) throws SSLException {
        return new JdkSslContext(
                streamContext(keys),
                false,
                null,
                (wanted, usual, supported) -> forwardSecret(usual.toArray(String[]::new)),
                new ApplicationProtocolConfig(
                        Protocol.ALPN,
                        SelectorFailureBehavior.NO_ADVERTISE,
                        SelectedListenerFailureBehavior.ACCEPT,
                        ALPN_TURN,
                        ALPN_STUN),
                ClientAuth.NONE,
                new String[] {"TLSv1.3", "TLSv1.2"},
                false);
    }

    private static SSLContext streamContext(KeyManager keys) throws SSLException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {keys}, new TrustManager[0], null);
            context.getServerSessionContext().setSessionCacheSize(TLS_SESSIONS);
            return context;
        } catch (GeneralSecurityException unusable) {
            throw new SSLException("this Java runtime does not support TLS: " + unusable.getMessage(), unusable);
        }
    }

    /** Removes the cipher suites without forward secrecy (RFC 7525 section 4.1). */
    static String[] forwardSecret(String[] suites) {
        return Arrays.stream(suites)
                .filter(suite -> !suite.startsWith("TLS_RSA_") && !suite.startsWith("TLS_ECDH_"))
                .toArray(String[]::new);
    }

    SslContext tls() {
        return tls;
    }

    /** Returns the DTLS context for a client. Thread-safe. */
    SSLContext dtls(TransportAddress client) throws SSLException {
        int index = index(client);
        SSLContext known = dtls.get(index);
        if (known != null) {
            return known;
        }
        try {
            SSLContext created = context(keys);
            SSLContext other = dtls.compareAndExchange(index, null, created);
            return other == null ? created : other;
        } catch (GeneralSecurityException unusable) {
            throw new SSLException("cannot create a DTLS context", unusable);
        }
    }

    private int index(TransportAddress client) {
        long mixed = (client.low() ^ secret) * 0x9e3779b97f4a7c15L;
        mixed = (mixed ^ (mixed >>> 29) ^ client.high() ^ client.port()) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 32) ^ secret) * 0x94d049bb133111ebL;
        return (int) (mixed >>> 40) & (DTLS_CONTEXTS - 1);
    }
}

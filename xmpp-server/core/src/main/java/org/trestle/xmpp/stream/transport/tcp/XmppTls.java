package org.trestle.xmpp.stream.transport.tcp;

import io.netty.handler.ssl.SslContext;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedKeyManager;
import org.trestle.net.ExporterSecrets;
import org.trestle.net.ServerTls;

/** Creates the TLS contexts of the client and component ports. */
public final class XmppTls {
    /** The ALPN protocol name for clients (XEP-0368). */
    public static final String ALPN_CLIENT = "xmpp-client";

    private XmppTls() {}

    /**
     * Creates the context for clients, which may authenticate with certificates from these CAs. See
     * {@link ServerTls#context}.
     */
    public static SslContext forClients(
            X509ExtendedKeyManager keys, List<X509Certificate> authorities, ServerTls.Provider provider)
            throws SSLException {
        return ExporterSecrets.capture(ServerTls.context(keys, authorities, provider, ALPN_CLIENT));
    }

    /** Creates the context for components, which do not use ALPN. */
    public static SslContext forComponents(X509ExtendedKeyManager keys, ServerTls.Provider provider)
            throws SSLException {
        return ServerTls.context(keys, provider);
    }
}

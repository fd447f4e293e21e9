package org.trestle.xmpp.stream.transport.tcp;

import io.netty.handler.ssl.SslHandler;
import java.net.IDN;
import java.net.InetAddress;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.net.ExporterSecrets;
import org.trestle.net.buffer.FairReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.stream.ClientHeader;
import org.trestle.xmpp.stream.TransportSecurity;

/** The TLS state of a TCP channel, which uses either direct TLS or STARTTLS. */
final class TcpTransportSecurity implements TransportSecurity {
    private static final String PROCEED = "<proceed xmlns='" + Namespaces.TLS + "'/>";

    private final TcpTransport connection;
    private final TlsHandlerFactory start;
    /** Remembers that TLS was used, because a closed channel no longer has its handlers. */
    private volatile boolean wasSecured;

    private byte @Nullable [] exporterSecret;

    TcpTransportSecurity(TcpTransport connection, TlsHandlerFactory start) {
        this.connection = connection;
        this.start = start;
    }

    private @Nullable SslHandler tls() {
        return connection.context().pipeline().get(SslHandler.class);
    }

    /** Called when the TLS handshake has succeeded. */
    void secured() {
        SslHandler tls = tls();
        exporterSecret = tls == null ? null : ExporterSecrets.take(tls.engine());
    }

    @Override
    public boolean isSecured() {
        if (!wasSecured && tls() != null) {
            wasSecured = true;
        }
        return wasSecured;
    }

    @Override
    public boolean canStartTls() {
        return !isSecured();
    }

    /**
     * Sends {@code <proceed/>} and starts TLS. Returns false instead if plaintext input is still buffered, because that
     * input must not be mistaken for TLS-protected data (RFC 6120 5.4).
     */
    @Override
    public boolean startTls(@Nullable String domain) {
        if (connection.buffered() > 0) {
            return false;
        }
        SslHandler handler = start.handler(domain);
        connection.sendXml(PROCEED);
        connection.flush();
        FairReader.addFirstHandler(connection.context().pipeline(), "tls", handler);
        return true;
    }

    /**
     * Returns the properties of the connection that SASL needs, such as channel bindings and client certificates. Must
     * not be called during a TLS handshake.
     */
    @Override
    public SaslConnectionProperties sasl(boolean plainAllowed) {
        InetAddress peer = connection.peer().client().getAddress();
        SslHandler tls = tls();
        if (tls == null) {
            return new SaslConnectionProperties(
                    wasSecured,
                    plainAllowed,
                    ChannelBindings.NONE,
                    List.of(),
                    peer,
                    "",
                    connection.peer().edge());
        }
        SSLSession session = tls.engine().getSession();
        return new SaslConnectionProperties(
                true,
                plainAllowed,
                new TlsChannelBindings(session, exporterSecret),
                // Read client certificates only if the server has asked for them. Otherwise the lookup would throw an
                // exception on every login.
                tls.engine().getWantClientAuth() || tls.engine().getNeedClientAuth()
                        ? certificates(session)
                        : List.of(),
                peer,
                "",
                connection.peer().edge());
    }

    /** Returns the SNI name (RFC 6066 3), or else the domain in the stream header before STARTTLS. */
    @Override
    public @Nullable String serverName() {
        SslHandler tls = tls();
        if (tls == null) {
            return null;
        }
        if (tls.engine().getSession() instanceof ExtendedSSLSession session) {
            for (SNIServerName name : session.getRequestedServerNames()) {
                if (name instanceof SNIHostName requestedName) {
                    return ClientHeader.domain(IDN.toUnicode(requestedName.getAsciiName()));
                }
            }
        }
        return tls.engine().getPeerHost();
    }

    private static List<X509Certificate> certificates(SSLSession session) {
        List<X509Certificate> found = new ArrayList<>();
        try {
            for (Certificate each : session.getPeerCertificates()) {
                if (each instanceof X509Certificate certificate) {
                    found.add(certificate);
                }
            }
        } catch (SSLPeerUnverifiedException failure) {
            return List.of();
        }
        return found;
    }
}

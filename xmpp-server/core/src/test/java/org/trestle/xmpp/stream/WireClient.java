package org.trestle.xmpp.stream;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** A client that sends and reads raw text on a socket. Each read times out after 90 seconds. */
public final class WireClient implements AutoCloseable {
    public static final String OPEN = "<stream:stream xmlns='jabber:client'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='example.com' version='1.0'>";

    private Socket socket;
    private KeyManager @Nullable [] keys;
    private String serverName = "example.com";

    public WireClient(InetSocketAddress address) throws IOException {
        socket = new Socket(address.getAddress(), address.getPort());
        socket.setSoTimeout(90_000);
    }

    /** Presents this certificate on request, regardless of the CAs that the server names. */
    public WireClient with(TestCertificate certificate) {
        keys = new KeyManager[] {new FixedKeyManager(certificate)};
        return this;
    }

    /** Sets the SNI name. */
    public WireClient withServerName(String serverName) {
        this.serverName = serverName;
        return this;
    }

    public WireClient send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        socket.getOutputStream().flush();
        return this;
    }

    /** Returns the current socket. */
    public Socket socket() {
        return socket;
    }

    /** Reads up to and including this text. */
    public String until(String expected) throws IOException {
        StringBuilder text = new StringBuilder();
        InputStream in = socket.getInputStream();
        while (text.indexOf(expected, text.length() - expected.length()) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new IOException("the server has closed the connection after: " + text);
            }
            text.append((char) next);
        }
        return text.toString();
    }

    /** Reads until the server closes the connection. */
    public String rest() throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Performs a TLS handshake without verifying the server, and returns the protocol version. */
    public String startTls(String... applicationProtocols) throws IOException {
        return startTlsOf(List.of("TLSv1.3", "TLSv1.2"), applicationProtocols);
    }

    String startTlsOf(List<String> versions, String... applicationProtocols) throws IOException {
        SSLSocket tls = (SSLSocket) context().getSocketFactory().createSocket(socket, serverName, 5222, true);
        SSLParameters parameters = tls.getSSLParameters();
        parameters.setProtocols(versions.toArray(new String[0]));
        parameters.setApplicationProtocols(applicationProtocols);
        tls.setSSLParameters(parameters);
        tls.startHandshake();
        socket = tls;
        return tls.getSession().getProtocol();
    }

    public String applicationProtocol() {
        return ((SSLSocket) socket).getApplicationProtocol();
    }

    SSLSession session() {
        return ((SSLSocket) socket).getSession();
    }

    public X509Certificate serverCertificate() throws IOException {
        return (X509Certificate) ((SSLSocket) socket).getSession().getPeerCertificates()[0];
    }

    /** Authenticates and binds a resource. The connection must already permit authentication. */
    public WireClient login(String name, String resource) throws IOException {
        authenticate(name);
        send("<iq id='b' type='set'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                + "</resource></bind></iq>");
        until("</iq>");
        return this;
    }

    /** Authenticates and restarts the stream. */
    WireClient authenticate(String name) throws IOException {
        String plain = Base64.getEncoder().encodeToString(("\0" + name + "\0secret").getBytes(StandardCharsets.UTF_8));
        send(OPEN).until("</stream:features>");
        send("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>" + plain + "</auth>")
                .until("<success");
        send(OPEN).until("</stream:features>");
        return this;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    private SSLContext context() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, new TrustManager[] {new TrustsAll()}, null);
            return context;
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static final class FixedKeyManager extends X509ExtendedKeyManager {
        private final TestCertificate own;

        private FixedKeyManager(TestCertificate own) {
            this.own = own;
        }

        @Override
        public String chooseClientAlias(String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return "own";
        }

        @Override
        public String[] getClientAliases(String type, Principal @Nullable [] issuers) {
            return new String[] {"own"};
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return new X509Certificate[] {own.certificate()};
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return own.key().getPrivate();
        }

        @Override
        public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
            return null;
        }

        @Override
        public @Nullable String chooseServerAlias(
                String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return null;
        }
    }

    /** Accepts any certificate, because the tests inspect it themselves. */
    private static final class TrustsAll implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

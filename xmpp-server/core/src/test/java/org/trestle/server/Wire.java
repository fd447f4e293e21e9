package org.trestle.server;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stream.TestCertificate;

/** A minimal TCP client with which a test sends raw XML and matches the responses. */
public final class Wire implements AutoCloseable {
    public static final String OPEN = header("example.com");

    private static final Set<Wire> UNCLOSED = ConcurrentHashMap.newKeySet();

    private Socket socket;
    private KeyManager @Nullable [] keys;
    private String serverName = "example.com";
    private final StringBuilder unread = new StringBuilder();

    public Wire(InetSocketAddress address) throws IOException {
        this(new Socket(address.getAddress(), address.getPort()));
    }

    public Wire(Socket connected) throws IOException {
        socket = connected;
        socket.setSoTimeout(90_000);
        socket.setTcpNoDelay(true);

        UNCLOSED.add(this);
    }

    /** Closes the clients that a test has left open. A closing server would wait five seconds for them. */
    public static void closeAll() throws IOException {
        for (Wire wire : UNCLOSED) {
            wire.close();
        }
    }

    public static Wire client(InetSocketAddress address, String account, String resource) throws IOException {
        return authenticated(address, account).bind(account + "@trestle.test", resource);
    }

    /** Returns a client that has authenticated but not bound a resource. */
    public static Wire authenticated(InetSocketAddress address, String account) throws IOException {
        return authenticated(address, account, "");
    }

    /** Authenticates, and expects the final stream features to match this pattern. */
    public static Wire authenticated(InetSocketAddress address, String account, String feature) throws IOException {
        return authenticated(address, "trestle.test", account, feature);
    }

    /** Authenticates with an account of the given domain. */
    public static Wire authenticated(InetSocketAddress address, String domain, String account, String feature)
            throws IOException {
        return new Wire(address).authenticate(domain, account, "secret", feature);
    }

    private static String header(String domain) {
        return "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' to='" + domain
                + "' version='1.0'>";
    }

    /** Authenticates at example.com and binds a resource. The connection must already permit authentication. */
    public Wire login(String name, String resource) throws IOException {
        return authenticate(name).bind(name + "@example.com", resource);
    }

    /** Authenticates at example.com and restarts the stream. */
    public Wire authenticate(String name) throws IOException {
        return authenticate(name, "secret");
    }

    public Wire authenticate(String name, String password) throws IOException {
        return authenticate("example.com", name, password, "");
    }

    private Wire authenticate(String domain, String name, String password, String feature) throws IOException {
        String open = "<?xml version='1.0'?>" + header(domain);
        send(open).until("</stream:features>");
        send(auth(name, password)).until("<success[^>]*>");
        send(open).until(feature + ".*</stream:features>");
        return this;
    }

    private Wire bind(String account, String resource) throws IOException {
        send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                        + "</resource></bind></iq>")
                .until(account + "/" + resource + ".*?</iq>");
        return this;
    }

    /** Returns the SASL PLAIN element for an account. */
    public static String auth(String account) {
        return auth(account, "secret");
    }

    private static String auth(String account, String password) {
        byte[] plain = ("\0" + account + "\0" + password).getBytes(StandardCharsets.UTF_8);
        return "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>"
                + Base64.getEncoder().encodeToString(plain) + "</auth>";
    }

    public static Wire component(InetSocketAddress address, String name, String secret) throws Exception {
        return component(address, name, secret, "trestle.test");
    }

    public static Wire component(InetSocketAddress address, String name, String secret, String domain)
            throws Exception {
        Wire wire = new Wire(address);
        Matcher header = wire.send("<stream:stream to='" + name + "." + domain + "' xmlns='jabber:component:accept'"
                        + " xmlns:stream='http://etherx.jabber.org/streams'>")
                .until("<stream:stream[^>]* id=['\"]([^'\"]+)['\"][^>]*>");
        return wire.send("<handshake>" + TestCluster.digest(header.group(1), secret) + "</handshake>");
    }

    public Wire send(String xml) throws IOException {
        socket.getOutputStream().write(xml.getBytes(StandardCharsets.UTF_8));
        return this;
    }

    /** Reads until the pattern matches, and keeps the rest for the next call. */
    public Matcher until(String pattern) throws IOException {
        Pattern expected = Pattern.compile(pattern, Pattern.DOTALL);
        byte[] bytes = new byte[8192];
        while (true) {
            Matcher matcher = expected.matcher(unread.toString());
            if (matcher.find()) {
                unread.delete(0, matcher.end());
                return matcher;
            }
            int count;
            try {
                count = socket.getInputStream().read(bytes);
            } catch (SocketTimeoutException late) {
                throw new IOException(
                        "waited for " + pattern + ", came: " + unread.substring(0, Math.min(2_000, unread.length())),
                        late);
            }
            if (count < 0) {
                throw new EOFException("closed before " + pattern + " came: " + unread);
            }
            unread.append(new String(bytes, 0, count, StandardCharsets.UTF_8));
        }
    }

    /** Reads up to and including this literal text, and returns all of it. */
    public String upTo(String text) throws IOException {
        return until("^.*?" + Pattern.quote(text)).group();
    }

    /** Reads until the server closes the connection, and returns everything that was not read before. */
    public String rest() throws IOException {
        return unread + new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Presents this certificate on request, regardless of the CAs that the server names. */
    public Wire with(TestCertificate certificate) {
        keys = new KeyManager[] {new FixedKeyManager(certificate)};
        return this;
    }

    /** Sets the SNI name. */
    public Wire withServerName(String serverName) {
        this.serverName = serverName;
        return this;
    }

    /** Returns the current socket. */
    public Socket socket() {
        return socket;
    }

    /** Performs a TLS handshake without verifying the server, and returns the protocol version. */
    public String startTls(String... applicationProtocols) throws IOException {
        return startTlsOf(List.of("TLSv1.3", "TLSv1.2"), applicationProtocols);
    }

    public String startTlsOf(List<String> versions, String... applicationProtocols) throws IOException {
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

    public SSLSession session() {
        return ((SSLSocket) socket).getSession();
    }

    public X509Certificate serverCertificate() throws IOException {
        return (X509Certificate) ((SSLSocket) socket).getSession().getPeerCertificates()[0];
    }

    private SSLContext context() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Resets the connection without ending the stream. */
    public void abort() throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }

    @Override
    public void close() throws IOException {
        UNCLOSED.remove(this);
        socket.close();
    }
}

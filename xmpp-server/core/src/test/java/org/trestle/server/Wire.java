package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A minimal TCP client with which a test sends raw XML and matches the responses. */
public final class Wire implements AutoCloseable {
    private static final Set<Wire> OPEN = ConcurrentHashMap.newKeySet();

    private final Socket socket;
    private final InputStream in;
    private final StringBuilder unread = new StringBuilder();

    public Wire(InetSocketAddress address) throws IOException {
        this(new Socket(address.getAddress(), address.getPort()));
    }

    Wire(Socket connected) throws IOException {
        socket = connected;
        socket.setSoTimeout(90_000);
        socket.setTcpNoDelay(true);
        in = socket.getInputStream();
        OPEN.add(this);
    }

    /** Closes the clients that a test has left open. A closing server would wait five seconds for them. */
    public static void closeAll() throws IOException {
        for (Wire wire : OPEN) {
            wire.close();
        }
    }

    static Wire client(InetSocketAddress address, String account, String resource) throws IOException {
        Wire wire = authenticated(address, account);
        wire.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                        + "</resource></bind></iq>")
                .until(account + "@trestle.test/" + resource + ".*</iq>");
        return wire;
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
        Wire wire = new Wire(address);
        String open = "<?xml version='1.0'?><stream:stream to='" + domain + "' version='1.0' xmlns='jabber:client'"
                + " xmlns:stream='http://etherx.jabber.org/streams'>";
        wire.send(open).until("</stream:features>");
        wire.send(auth(account)).until("<success[^>]*>");
        wire.send(open).until(feature + ".*</stream:features>");
        return wire;
    }

    /** Returns the SASL PLAIN element for an account. */
    public static String auth(String account) {
        byte[] plain = ("\0" + account + "\0secret").getBytes(StandardCharsets.UTF_8);
        return "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>"
                + Base64.getEncoder().encodeToString(plain) + "</auth>";
    }

    static Wire component(InetSocketAddress address, String name, String secret) throws Exception {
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
                count = in.read(bytes);
            } catch (SocketTimeoutException late) {
                throw new IOException(
                        "waited for " + pattern + ", came: " + unread.substring(0, Math.min(2_000, unread.length())),
                        late);
            }
            assertTrue(count >= 0, () -> "closed before " + pattern + " came: " + unread);
            unread.append(new String(bytes, 0, count, StandardCharsets.UTF_8));
        }
    }

    /** Reads until the server closes the connection, and returns everything that was not read before. */
    String rest() throws IOException {
        return unread + new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Resets the connection without ending the stream. */
    void abort() throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }

    @Override
    public void close() throws IOException {
        OPEN.remove(this);
        socket.close();
    }
}

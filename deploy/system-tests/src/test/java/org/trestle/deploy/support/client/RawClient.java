package org.trestle.deploy.support.client;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.NodeProcess;

/** A connection that writes exactly the text it is given and reads only on request, so that it can misbehave. */
public final class RawClient implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 20_000;

    private final Socket socket;
    private final StringBuilder unread = new StringBuilder();
    private String jid = "";

    public RawClient(Socket socket, String source, InetSocketAddress target) throws IOException {
        this.socket = socket;
        try {
            // A small buffer leaves unread output in the node's memory instead of the kernel's.
            socket.setReceiveBufferSize(16 << 10);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.setSoLinger(true, 0);
            socket.bind(new InetSocketAddress(source, 0));
            socket.connect(target, TIMEOUT_MILLIS);
        } catch (IOException failed) {
            socket.close();
            throw failed;
        }
    }

    /** Wraps an open connection, such as one that a mock server has accepted. */
    public RawClient(Socket accepted) {
        this.socket = accepted;
    }

    /** Connects to the port for other servers with direct TLS. */
    public static RawClient server(NodeProcess node, int port, String source) throws IOException {
        return new RawClient(
                new DirectTls("xmpp-server").createSocket(), source, new InetSocketAddress(node.address(), port));
    }

    /** Connects without TLS from the given source address. */
    public static RawClient plain(NodeProcess node, int port, String source) throws IOException {
        return new RawClient(new Socket(), source, new InetSocketAddress(node.address(), port));
    }

    /** Connects to the client port with direct TLS. */
    public static RawClient tls(NodeProcess node, String source) throws IOException {
        return new RawClient(
                new DirectTls("xmpp-client").createSocket(),
                source,
                new InetSocketAddress(node.address(), node.clientPort()));
    }

    public static String attribute(String xml, String name) {
        Matcher value = Pattern.compile("\\s" + name + "=['\"]([^'\"]*)").matcher(xml);
        if (!value.find()) {
            throw new AssertionError("there is no attribute " + name + " in " + xml);
        }
        return value.group(1);
    }

    public void openStream(String domain) throws IOException {
        write("<stream:stream to='" + domain
                + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>");
        await("</stream:features>");
    }

    /** Returns the element with which a client authenticates by SASL PLAIN, on any transport. */
    public static String plainAuth(String user, String password) {
        return auth(
                "PLAIN",
                Base64.getEncoder().encodeToString(("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8)));
    }

    private static String auth(String mechanism, String response) {
        return "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='" + mechanism + "'>" + response + "</auth>";
    }

    /** Authenticates, anonymously if there is no user, and binds a resource. Throws if the node refuses. */
    public void login(String domain, @Nullable String user, String password) throws IOException {
        openStream(domain);
        write(user == null ? auth("ANONYMOUS", "=") : plainAuth(user, password));
        String answer = await("(?s)<success[^>]*>|<failure.*?</failure>");
        if (!answer.startsWith("<success")) {
            throw new IOException("the node refused to authenticate " + user + ": " + answer);
        }
        openStream(domain);
        write("<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>");
        String bound = await("(?<=<jid>)[^<]*(?=</jid>)|</error>");
        if (bound.equals("</error>")) {
            throw new IOException("the node refused to bind a resource for " + user);
        }
        jid = bound;
    }

    public String jid() {
        return jid;
    }

    public void write(String text) throws IOException {
        write(text.getBytes(StandardCharsets.UTF_8));
    }

    public void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /** Reads until the pattern matches, discards the input up to the end of the match, and returns the match. */
    public String await(String regex) throws IOException {
        return await(Pattern.compile(regex), false);
    }

    /** Like {@link #await(String)}, for a single tag. It does not search large content again after each read. */
    public String awaitTag(Pattern tag) throws IOException {
        return await(tag, true);
    }

    private String await(Pattern pattern, boolean isTag) throws IOException {
        byte[] buffer = new byte[16 << 10];
        while (true) {
            Matcher match = pattern.matcher(unread);
            if (match.find()) {
                String found = match.group();
                unread.delete(0, match.end());
                return found;
            }
            if (isTag) {
                int open = unread.lastIndexOf("<");
                unread.delete(0, open > unread.lastIndexOf(">") ? open : unread.length());
            }
            int count = socket.getInputStream().read(buffer);
            if (count < 0) {
                throw new EOFException("the node closed the connection before " + pattern + ": " + unread);
            }
            unread.append(new String(buffer, 0, count, StandardCharsets.ISO_8859_1));
        }
    }

    /** Reads and discards all further input on a thread of its own, until the connection ends. */
    public void discardInput() throws IOException {
        socket.setSoTimeout(0);
        InputStream in = socket.getInputStream();
        Thread reader = new Thread(() -> {
            try {
                in.transferTo(OutputStream.nullOutputStream());
            } catch (IOException closed) {
                // Either side may end the connection at any time.
            }
        });
        reader.setDaemon(true);
        reader.start();
    }

    /** Resets the connection without closing the stream. This also ends a blocked write. */
    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException alreadyBroken) {
            // The socket is released in any case.
        }
    }
}

package org.trestle.feature.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.server.Wire;

/** A minimal WebSocket client with which a test sends raw elements and matches the responses. */
public final class WebWire implements AutoCloseable {
    public static final String OPEN =
            "<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' to='trestle.test' version='1.0'/>";

    private final BlockingQueue<String> frames = new LinkedBlockingQueue<>();
    private final CompletableFuture<Integer> closed = new CompletableFuture<>();
    private final WebSocket socket;

    public WebWire(int port) throws Exception {
        this(port, "room=balcony");
    }

    /** @param query the query string of the URL */
    public WebWire(int port, String query) throws Exception {
        // If the listener runs on another thread, the JDK can miss the end of a connection that directly follows a
        // frame.
        socket = HttpClient.newBuilder()
                .executor(Runnable::run)
                .build()
                .newWebSocketBuilder()
                .subprotocols("xmpp")
                .buildAsync(URI.create("ws://127.0.0.1:" + port + "/xmpp-websocket?" + query), new Reader())
                .get(90, TimeUnit.SECONDS);
    }

    private final class Reader implements WebSocket.Listener {
        private final StringBuilder part = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
            part.append(text);
            if (last) {
                frames.add(part.toString());
                part.setLength(0);
            }
            from.request(1);
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket from, int status, String reason) {
            closed.complete(status);
            return null;
        }

        @Override
        public void onError(WebSocket from, Throwable error) {
            closed.completeExceptionally(error);
        }
    }

    /** Returns a client that has authenticated but not bound a resource. */
    public static WebWire authenticated(int port, String account) throws Exception {
        WebWire wire = new WebWire(port);
        wire.send(OPEN).until("<stream:features.*</stream:features>");
        wire.send(Wire.auth(account)).until("<success[^>]*>");
        wire.send(OPEN).until("<stream:features.*</stream:features>");
        return wire;
    }

    public static WebWire client(int port, String account, String resource) throws Exception {
        WebWire wire = authenticated(port, account);
        wire.send(
                        "<iq xmlns='jabber:client' type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>"
                                + resource + "</resource></bind></iq>")
                .until("<iq .*" + account + "@trestle.test/" + resource + ".*</iq>");
        return wire;
    }

    public WebWire send(String element) throws Exception {
        socket.sendText(element, true).get(90, TimeUnit.SECONDS);
        return this;
    }

    /** Reads frames until one matches the pattern in full. */
    public Matcher until(String pattern) throws Exception {
        Pattern expected = Pattern.compile(pattern, Pattern.DOTALL);
        StringBuilder others = new StringBuilder();
        while (true) {
            String frame = frames.poll(90, TimeUnit.SECONDS);
            if (frame == null) {
                throw new IOException("waited for " + pattern + ", came: " + others);
            }
            Matcher matcher = expected.matcher(frame);
            if (matcher.matches()) {
                return matcher;
            }
            others.append(frame).append('\n');
        }
    }

    /** Waits for the WebSocket to close and returns its close code. */
    public int closed() throws Exception {
        return closed.get(90, TimeUnit.SECONDS);
    }

    /** Aborts the connection without a close frame. */
    public void abort() {
        socket.abort();
    }

    @Override
    public void close() {
        socket.abort();
        assertTrue(socket.isInputClosed());
    }
}

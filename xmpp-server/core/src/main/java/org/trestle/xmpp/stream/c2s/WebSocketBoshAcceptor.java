package org.trestle.xmpp.stream.c2s;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoopGroup;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.loop.ConnectionPlacement;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.PlacingLoopGroup;
import org.trestle.net.admission.LoginHandshakePermit;
import org.trestle.xmpp.stream.PerPortStreamRegistry;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;
import org.trestle.xmpp.stream.transport.bosh.BoshBody;
import org.trestle.xmpp.stream.transport.bosh.BoshResponses;
import org.trestle.xmpp.stream.transport.bosh.BoshTransport;
import org.trestle.xmpp.stream.transport.bosh.BoshWindow;
import org.trestle.xmpp.stream.transport.websocket.WebSocketTransport;

/**
 * Serves WebSocket and BOSH clients. They share one set of connection limits, as if they used a single port.
 * Thread-safe.
 */
public final class WebSocketBoshAcceptor {
    /** The path of the WebSocket endpoint. */
    public static final String WEB_SOCKET = WebSocketTransport.PATH;

    /** The path of the BOSH endpoint. */
    public static final String BOSH = BoshTransport.PATH;

    private final Map<String, BoshTransport> sessions = new ConcurrentHashMap<>();
    private final EventLoopGroup loops;
    private final ClientSettings settings;
    private final ClientStreamBackend host;
    private final PerPortStreamRegistry endpoint;
    private volatile boolean accepting = true;

    /**
     * Creates the acceptor.
     *
     * @param loops the event loops for the streams; see {@link org.trestle.net.NettyTransportSelector#group}
     */
    public WebSocketBoshAcceptor(EventLoopGroup loops, ClientSettings settings, ClientStreamBackend host) {
        this.loops = loops;
        this.settings = settings;
        this.host = host;
        this.endpoint = new PerPortStreamRegistry(settings.limits(), settings.gate());
    }

    public PerPortStreamRegistry endpoint() {
        return endpoint;
    }

    /**
     * Sets whether new streams are accepted. If not, they are refused with status 503, so that a proxy tries the next
     * node.
     */
    public void accept(boolean on) {
        accepting = on;
    }

    /**
     * Returns whether a BOSH request must be answered with status 503, because this node accepts no new streams.
     * Requests of BOSH sessions that already exist on this node are not refused.
     */
    public boolean refuses(byte[] content) {
        if (accepting) {
            return false;
        }
        BoshBody body = BoshBody.read(content);
        String sid = body == null ? null : body.attribute("sid");
        return sid == null || !sessions.containsKey(sid);
    }

    /** Whether this result of {@link #bosh} says that the session does not exist on this node. */
    public static boolean isUnknownSession(byte[] answer) {
        return Arrays.equals(answer, BoshResponses.terminate("item-not-found"));
    }

    /**
     * Serves a client on a WebSocket. Must be called on the connection's event loop.
     *
     * @param onAuthenticated called when the client has authenticated
     * @return the handler for the frames, or null if a limit is reached or this node accepts no clients
     */
    public @Nullable ChannelHandler webSocket(Channel channel, HttpTransportSecurity client, Runnable onAuthenticated) {
        LoginHandshakePermit tls = LoginHandshakePermit.detachFrom(channel);
        if (tls != null) {
            channel.closeFuture().addListener(closed -> tls.finish());
        } else if (settings.gate().refuses(client.peer(), client.isSecured())) {
            return null;
        }
        ListenerConnectionLimiter.Ticket ticket = accepting ? endpoint.admit(client.peer(), channel::close) : null;
        if (ticket == null) {
            return null;
        }
        return new WebSocketTransport(
                client,
                settings.limits(),
                endpoint,
                ticket,
                onAuthenticated,
                stream -> new ClientProtocol(
                        stream, host, settings, new LoginPermitRequester(settings.gate(), ticket, tls)));
    }

    /**
     * Handles one BOSH request (XEP-0124).
     *
     * @param disconnected completes if the client disconnects before the response is sent
     * @return the response body, which may come much later; fails with {@link OverloadedException} if a new session is
     *     refused
     */
    public CompletionStage<byte[]> bosh(
            byte[] content, HttpTransportSecurity client, CompletableFuture<Void> disconnected) {
        BoshBody body = BoshBody.read(content);
        if (body == null) {
            return CompletableFuture.completedFuture(BoshResponses.terminate("bad-request"));
        }
        String sid = body.attribute("sid");
        BoshTransport session = sid == null ? begin(body, client) : sessions.get(sid);
        if (session == null && sid == null) {
            return CompletableFuture.failedFuture(new OverloadedException());
        }
        if (session == null || (session.security().isSecured() && !client.isSecured())) {
            return CompletableFuture.completedFuture(BoshResponses.terminate("item-not-found"));
        }
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        session.onLoop(() -> session.request(new BoshWindow.Request(body, answer, disconnected)));
        return answer;
    }

    /**
     * Returns whether this BOSH request belongs to an authenticated session. {@code content} need only contain the
     * start tag of the request's body.
     */
    public boolean isAuthenticated(byte[] content) {
        BoshBody body = BoshBody.read(content);
        String sid = body == null ? null : body.attribute("sid");
        BoshTransport session = sid == null ? null : sessions.get(sid);
        return session != null && session.isAuthenticated();
    }

    /** Creates a BOSH session, or returns null if a limit is reached. */
    private @Nullable BoshTransport begin(BoshBody first, HttpTransportSecurity client) {
        if (settings.gate().refuses(client.peer(), client.isSecured())) {
            return null;
        }
        String sid = StreamLevelXmlBuilder.newId();
        ListenerConnectionLimiter.Ticket ticket = endpoint.admit(client.peer(), () -> displace(sid));
        if (ticket == null) {
            return null;
        }
        BoshTransport session = new BoshTransport(
                resources(sid, ticket),
                client,
                first,
                settings.limits(),
                endpoint,
                stream -> new ClientProtocol(
                        stream, host, settings, new LoginPermitRequester(settings.gate(), ticket, null)));
        sessions.put(sid, session);
        session.onLoop(session::begin);
        return session;
    }

    private BoshTransport.Resources resources(String sid, ListenerConnectionLimiter.Ticket ticket) {
        if (!(loops instanceof PlacingLoopGroup group)) {
            return new BoshTransport.Resources(sid, loops.next(), ticket, () -> sessions.remove(sid));
        }
        ConnectionPlacement.Slot slot = group.placement().place(ConnectionPlacement.CLIENT_WEIGHT);
        return new BoshTransport.Resources(sid, slot.loop(), ticket, () -> {
            sessions.remove(sid);
            slot.release();
        });
    }

    private void displace(String sid) {
        BoshTransport session = sessions.get(sid);
        if (session != null) {
            session.onLoop(session::abort);
        }
    }

    /** The node has no capacity for a new BOSH session at the moment. */
    public static final class OverloadedException extends Exception {
        private static final long serialVersionUID = 1L;

        private OverloadedException() {
            super("this node is overloaded; retry later or use another node", null, false, false);
        }
    }
}

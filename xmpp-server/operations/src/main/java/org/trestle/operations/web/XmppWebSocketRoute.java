package org.trestle.operations.web;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;

/** Serves XMPP over WebSocket at {@code /xmpp-websocket} (RFC 7395). */
public final class XmppWebSocketRoute implements HttpRoute {
    private final WebSocket socket;

    /**
     * Creates the route. The WebSocket message limit exceeds the element limit, so that an oversized element gets a
     * stream error.
     *
     * @param streams supplies null while the XMPP service is not running
     * @param unauthenticated the maximum element size before authentication, in bytes
     * @param stanza the maximum element size after authentication, in bytes
     */
    public XmppWebSocketRoute(Supplier<@Nullable WebSocketBoshAcceptor> streams, int unauthenticated, int stanza) {
        this.socket = new WebSocket("xmpp", 2 * unauthenticated, 2 * stanza, (request, link) -> {
            WebSocketBoshAcceptor now = streams.get();
            ChannelHandler frames =
                    now == null ? null : now.webSocket(link.channel(), client(request), link::authenticated);
            if (frames != null) {
                // Exempt the connection from the HTTP server's limits on unauthenticated connections. The XMPP server
                // now applies its own limits, by the client's address instead of a proxy's.
                link.ticket().authenticated();
            }
            return frames;
        });
    }

    static HttpTransportSecurity client(HttpRequest request) {
        return new HttpTransportSecurity(
                request.peer(),
                request.secure(),
                request.host(),
                ConferenceUrlParameters.of(request::parameter),
                request.target());
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.CONNECTION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(WebSocketBoshAcceptor.WEB_SOCKET);
    }

    @Override
    public WebSocket webSocket() {
        return socket;
    }

    /** Answers plain requests, which some clients send periodically as a keepalive. */
    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return HttpRoute.now(HttpRouteResponse.of(
                HttpResponseStatus.OK,
                "text/plain; charset=utf-8",
                "This is the WebSocket endpoint for XMPP clients (RFC 7395).\n"));
    }
}

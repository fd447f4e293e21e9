package org.trestle.operations.web;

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
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;

/**
 * Serves BOSH at {@code /http-bind} (XEP-0124, XEP-0206).
 *
 * @param streams supplies null while the XMPP service is not running
 * @param unauthenticated the maximum element size before authentication, in bytes
 * @param stanza the maximum element size after authentication, in bytes
 */
public record BoshRoute(Supplier<@Nullable WebSocketBoshAcceptor> streams, int unauthenticated, int stanza)
        implements HttpRoute {

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.CONNECTION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(WebSocketBoshAcceptor.BOSH) || path.equals(WebSocketBoshAcceptor.BOSH + '/');
    }

    @Override
    public int maxBodyBytes() {
        return 2 * stanza;
    }

    @Override
    public int maxUnauthenticatedBytes() {
        return 2 * unauthenticated;
    }

    @Override
    public boolean isAuthenticated(byte[] content) {
        WebSocketBoshAcceptor now = streams.get();
        return now != null && now.isAuthenticated(content);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        if (!request.method().equals("POST")) {
            return HttpRoute.now(HttpRouteResponse.of(
                    HttpResponseStatus.OK,
                    "text/plain; charset=utf-8",
                    "This is the BOSH endpoint for XMPP clients (XEP-0124). Use POST.\n"));
        }
        WebSocketBoshAcceptor now = streams.get();
        return now == null || now.refuses(request.content())
                ? HttpRoute.now(HttpRouteResponse.refusal(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        "this node is not accepting connections; try another node"))
                : now.bosh(request.content(), XmppWebSocketRoute.client(request), request.disconnected())
                        .handle((body, overloaded) -> overloaded == null
                                ? HttpRouteResponse.of(status(request, body), "text/xml; charset=utf-8", body)
                                : HttpRouteResponse.refusal(
                                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                                        "this node is overloaded; retry later or use another node"));
    }

    /**
     * Returns the HTTP status for a BOSH response, normally 200. For an unknown session it is 404 (XEP-0124 17.1) if a
     * reverse proxy has asked for that in a request header, so that the proxy can try the next node.
     */
    private static HttpResponseStatus status(HttpRequest request, byte[] body) {
        return "404".equals(request.header("trestle-unknown-session")) && WebSocketBoshAcceptor.isUnknownSession(body)
                ? HttpResponseStatus.NOT_FOUND
                : HttpResponseStatus.OK;
    }
}

package org.trestle.feature.hostmeta;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.hostmeta.HostMeta.Link;
import org.trestle.feature.hostmeta.HostMeta.Relation;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;

/**
 * Serves {@code /.well-known/host-meta} in XML and JSON (XEP-0156). The links point to the host that the client
 * requested.
 */
public final class HostMetaRoute implements HttpRoute {

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(HostMeta.XRD_PATH) || path.equals(HostMeta.JRD_PATH);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        if (!request.hasUsableHost()) {
            return HttpRoute.now(
                    HttpRouteResponse.refusal(
                            HttpResponseStatus.NOT_FOUND,
                            "the public address of this server is unknown, because the proxy does not forward the Host header"));
        }
        HostMeta document = new HostMeta(List.of(
                new Link(Relation.WEBSOCKET, URI.create("wss://" + request.host() + WebSocketBoshAcceptor.WEB_SOCKET)),
                new Link(Relation.BOSH, URI.create("https://" + request.host() + WebSocketBoshAcceptor.BOSH))));
        return HttpRoute.now(
                request.path().equals(HostMeta.JRD_PATH)
                        ? HttpRouteResponse.of(HttpResponseStatus.OK, HostMeta.JRD_TYPE, document.jrd())
                        : HttpRouteResponse.of(HttpResponseStatus.OK, HostMeta.XRD_TYPE, document.xrd()));
    }
}

package org.trestle.admin.web.body;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/** A route that reports errors in the format of {@link JsonResponses}. */
public interface JsonRoute extends HttpRoute {
    @Override
    default HttpRouteResponse refusal(HttpResponseStatus status, String reason) {
        return JsonResponses.error(status, reason);
    }
}

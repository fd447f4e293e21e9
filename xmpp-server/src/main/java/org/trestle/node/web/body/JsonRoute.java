package org.trestle.node.web.body;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRoute;

/** A route that reports errors in the format of {@link JsonResponses}. */
public interface JsonRoute extends HttpRoute {
    @Override
    default HttpAnswer refusal(HttpResponseStatus status, String reason) {
        return JsonResponses.error(status, reason);
    }
}

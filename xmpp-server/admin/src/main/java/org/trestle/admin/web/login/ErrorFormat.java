package org.trestle.admin.web.login;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.net.http.HttpRouteResponse;

/** Builds the response to a failed authentication or authorization in the format of one API. */
@FunctionalInterface
public interface ErrorFormat {
    HttpRouteResponse error(HttpResponseStatus status, String message);
}

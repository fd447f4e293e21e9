package org.trestle.node.web.login;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.net.http.HttpAnswer;

/** Builds the response to a failed authentication or authorization in the format of one API. */
@FunctionalInterface
public interface ErrorFormat {
    HttpAnswer error(HttpResponseStatus status, String message);
}

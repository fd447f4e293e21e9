package org.trestle.admin.web.body;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.base.error.ErrorCategory;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.shell.ConsoleException;

/** Builds responses that contain one JSON object and must not be cached. */
public final class JsonResponses {
    /** The header with a keyword for the web pages, where the field {@code code} does not say enough about a refusal. */
    public static final String REASON_HEADER = "x-trestle-reason";

    private JsonResponses() {}

    public static HttpRouteResponse of(HttpResponseStatus status, Json.Members members) {
        return of(status, object(members));
    }

    /** Returns a response with an already serialized object. */
    public static HttpRouteResponse of(HttpResponseStatus status, String object) {
        return HttpRouteResponse.of(status, "application/json", object).with(HttpHeaderNames.CACHE_CONTROL, "no-store");
    }

    /** Returns an error response in the JSON format of a failed console command. */
    public static HttpRouteResponse error(HttpResponseStatus status, String message) {
        return error(status, codeOf(status), message);
    }

    private static String codeOf(HttpResponseStatus status) {
        return switch (status.code()) {
            case 401, 403 -> ErrorCategory.FORBIDDEN.code();
            case 404 -> ErrorCategory.MISSING.code();
            case 409 -> ErrorCategory.CONFLICT.code();
            case 429, 503 -> ErrorCategory.BUSY.code();
            case 500 -> ConsoleException.INTERNAL;
            default -> ErrorCategory.INVALID.code();
        };
    }

    public static HttpRouteResponse error(HttpResponseStatus status, String code, String message) {
        return of(status, json -> {
            json.writeBooleanProperty("success", false);
            json.writeStringProperty("error", message);
            json.writeStringProperty("code", code);
        });
    }

    /** Returns a 405 response for an unsupported method. */
    public static HttpRouteResponse wrongMethod(String method, String allowed) {
        return error(HttpResponseStatus.METHOD_NOT_ALLOWED, method + " is not allowed for this URL; use " + allowed)
                .with(HttpHeaderNames.ALLOW, allowed);
    }

    /** Serializes one object on a single line. */
    public static String object(Json.Members members) {
        return Json.object(members) + "\n";
    }
}

package org.trestle.admin.web.body;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.StringWriter;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.json.Json;

/** Builds responses that contain one JSON object and must not be cached. */
public final class JsonResponses {

    /** Writes the members of an object. */
    @FunctionalInterface
    public interface Members {
        void write(JsonGenerator json) throws IOException;
    }

    private JsonResponses() {}

    public static HttpRouteResponse of(HttpResponseStatus status, Members members) {
        return of(status, object(members));
    }

    /** Returns a response with an already serialized object. */
    public static HttpRouteResponse of(HttpResponseStatus status, String object) {
        return HttpRouteResponse.of(status, "application/json", object).with(HttpHeaderNames.CACHE_CONTROL, "no-store");
    }

    /** Returns an error response in the JSON format of a failed console command. */
    public static HttpRouteResponse error(HttpResponseStatus status, String message) {
        return of(status, json -> {
            json.writeBooleanField("success", false);
            json.writeStringField("error", message);
        });
    }

    /** Returns a 405 response for an unsupported method. */
    public static HttpRouteResponse wrongMethod(String method, String allowed) {
        return error(HttpResponseStatus.METHOD_NOT_ALLOWED, method + " is not allowed for this URL; use " + allowed)
                .with(HttpHeaderNames.ALLOW, allowed);
    }

    /** Serializes one object on a single line. */
    public static String object(Members members) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = Json.FACTORY.createGenerator(text)) {
            json.writeStartObject();
            members.write(json);
            json.writeEndObject();
        } catch (IOException inMemory) {
            throw new IllegalStateException(inMemory);
        }
        return text.append('\n').toString();
    }
}

package org.trestle.node.web.body;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.trestle.net.http.HttpRequest;

/** Parses a request body that is either a form or a JSON object of strings, numbers, booleans and arrays of them. */
public final class RequestBodyParser {
    /** The media type of a form. */
    public static final String FORM = "application/x-www-form-urlencoded";

    private static final String JSON = "application/json";
    private static final int MAX_FIELDS = 1000;
    private static final JsonFactory FACTORY = new JsonFactory();

    private RequestBodyParser() {}

    /**
     * Returns the values of each field by name. A JSON null is treated as an absent field.
     *
     * @throws IllegalArgumentException with a message for the client, if the body is invalid
     */
    public static Map<String, List<String>> of(HttpRequest request) {
        if (request.content().length == 0) {
            return Map.of();
        }
        String header = request.header(HttpHeaderNames.CONTENT_TYPE);
        CharSequence mime = header == null ? null : HttpUtil.getMimeType(header);
        String type = mime == null ? "" : mime.toString().trim().toLowerCase(Locale.ROOT);
        if (!type.equals(FORM) && !type.equals(JSON)) {
            throw new IllegalArgumentException(
                    "the Content-Type header must be " + JSON + " or " + FORM + " for a request with a body");
        }
        String text = utf8(request.content());
        return type.equals(FORM) ? form(text) : json(text);
    }

    /** Parses the body as a form regardless of its Content-Type, which {@code /api/v1} clients need not send. */
    public static Map<String, List<String>> form(HttpRequest request) {
        return form(utf8(request.content()));
    }

    private static String utf8(byte[] content) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(content))
                    .toString();
        } catch (CharacterCodingException other) {
            throw new IllegalArgumentException("the body is not UTF-8", other);
        }
    }

    private static Map<String, List<String>> form(String text) {
        try {
            return new QueryStringDecoder(text, StandardCharsets.UTF_8, false, MAX_FIELDS).parameters();
        } catch (IllegalArgumentException broken) {
            throw new IllegalArgumentException(
                    "invalid form: a percent sign must be followed by two hexadecimal digits", broken);
        }
    }

    private static Map<String, List<String>> json(String text) {
        Map<String, List<String>> fields = new LinkedHashMap<>();
        try (JsonParser json = FACTORY.createParser(text)) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("the body must be a JSON object, such as {\"name\": \"value\"}");
            }
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String name = json.currentName();
                List<String> values = values(json, name);
                if (!values.isEmpty()) {
                    fields.put(name, values);
                }
            }
            if (json.nextToken() != null) {
                throw new IllegalArgumentException("the body has extra content after the JSON object");
            }
        } catch (JsonProcessingException broken) {
            throw new IllegalArgumentException("the body is not valid JSON: " + broken.getOriginalMessage(), broken);
        } catch (IOException inMemory) {
            throw new IllegalStateException(inMemory);
        }
        return fields;
    }

    private static List<String> values(JsonParser json, String name) throws IOException {
        if (json.nextToken() != JsonToken.START_ARRAY) {
            return json.currentToken() == JsonToken.VALUE_NULL ? List.of() : List.of(value(json, name));
        }
        List<String> values = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            values.add(value(json, name));
        }
        return values;
    }

    private static String value(JsonParser json, String name) throws IOException {
        if (!json.currentToken().isScalarValue() || json.currentToken() == JsonToken.VALUE_NULL) {
            throw new IllegalArgumentException(
                    "\"" + name + "\" must be a string, a number, true or false, or a list of these");
        }
        return json.getText();
    }
}

package org.trestle.admin.web.body;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpUtil;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.trestle.base.text.TextDecoder;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.UrlEncoding;
import org.trestle.protocol.json.Json;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Parses a request body that is either a form or a JSON object of strings, numbers, booleans and arrays of them. */
public final class RequestBodyParser {
    /** The media type of a form. */
    public static final String FORM = "application/x-www-form-urlencoded";

    private static final String JSON = "application/json";

    /** Editors and shells add a last line break when a form comes from a file. It is never part of a URL-encoded form. */
    private static final Pattern LAST_LINE_BREAK = Pattern.compile("\\r?\\n\\z");

    /**
     * Matches a password, secret or key field that is followed by an empty field. The secret then probably ends with an
     * ampersand that the sender did not encode.
     */
    private static final Pattern CUT_SECRET = Pattern.compile("(?i)(password|secret|key)=[^&]*+&(&|\\z)");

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
        if (type.equals(JSON)) {
            return json(text(request));
        }
        if (CUT_SECRET.matcher(formText(request)).find()) {
            throw new IllegalArgumentException(
                    "invalid form: a password or secret ends with an ampersand; write it as %26 if it is part of the value, and remove it otherwise");
        }
        return form(request);
    }

    /** Returns one character for each byte, as {@link UrlEncoding} expects. */
    private static String formText(HttpRequest request) {
        String text = LAST_LINE_BREAK.matcher(text(request)).replaceAll("");
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Parses the body as a form regardless of its Content-Type, which {@code /api/v1} clients need not send. Some of them end every field with an ampersand, so that is accepted here. */
    public static Map<String, List<String>> form(HttpRequest request) {
        String text = formText(request);
        if (text.stripLeading().startsWith("{")) {
            throw new IllegalArgumentException(
                    "invalid form: the body looks like JSON, which requires the header Content-Type: " + JSON);
        }
        try {
            return UrlEncoding.fields(text);
        } catch (IllegalArgumentException broken) {
            throw new IllegalArgumentException("invalid form: " + broken.getMessage(), broken);
        }
    }

    /** A client may send U+FFFD on purpose, so this decodes strictly instead of looking for that character. */
    private static String text(HttpRequest request) {
        try {
            TextDecoder.Input body = TextDecoder.open(new ByteArrayInputStream(request.content()));
            String text = body.encoding()
                    .newDecoder()
                    .decode(ByteBuffer.wrap(body.bytes().readAllBytes()))
                    .toString();
            if (text.contains("\0")) {
                throw new IllegalArgumentException("the body is not UTF-8; UTF-16 needs a byte order mark");
            }
            return text;
        } catch (IOException undecodable) {
            throw new IllegalArgumentException("the body is not UTF-8", undecodable);
        }
    }

    private static Map<String, List<String>> json(String text) {
        Map<String, List<String>> fields = new LinkedHashMap<>();
        Set<String> names = new HashSet<>();
        try (JsonParser json = Json.parser(text)) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("the body must be a JSON object, such as {\"name\": \"value\"}");
            }
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String name = json.currentName();
                if (!names.add(name)) {
                    throw new IllegalArgumentException("\"" + name + "\" appears more than once in the JSON object");
                }
                List<String> values = values(json, name);
                if (!values.isEmpty()) {
                    fields.put(name, values);
                }
            }
            if (json.nextToken() != null) {
                throw new IllegalArgumentException("the body has extra content after the JSON object");
            }
        } catch (JacksonException broken) {
            throw new IllegalArgumentException("the body is not valid JSON: " + broken.getOriginalMessage(), broken);
        }
        return fields;
    }

    private static List<String> values(JsonParser json, String name) {
        if (json.nextToken() != JsonToken.START_ARRAY) {
            return json.currentToken() == JsonToken.VALUE_NULL ? List.of() : List.of(value(json, name));
        }
        List<String> values = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            values.add(value(json, name));
        }
        return values;
    }

    private static String value(JsonParser json, String name) {
        if (!json.currentToken().isScalarValue() || json.currentToken() == JsonToken.VALUE_NULL) {
            throw new IllegalArgumentException(
                    "\"" + name + "\" must be a string, a number, true or false, or a list of these");
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(json.getString())) {
            throw new IllegalArgumentException("\"" + name + "\" contains half of a Unicode surrogate pair");
        }
        return json.getString();
    }
}

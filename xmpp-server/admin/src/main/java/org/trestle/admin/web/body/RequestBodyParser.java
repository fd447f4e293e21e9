package org.trestle.admin.web.body;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.UrlEncoding;
import org.trestle.protocol.json.Json;

/** Parses a request body that is either a form or a JSON object of strings, numbers, booleans and arrays of them. */
public final class RequestBodyParser {
    /** The media type of a form. */
    public static final String FORM = "application/x-www-form-urlencoded";

    private static final String JSON = "application/json";

    /**
     * Matches a leading byte order mark or a trailing line break. Editors and shells add these when a form body comes
     * from a file; they are never part of a URL-encoded form.
     */
    private static final Pattern FILE_PADDING = Pattern.compile("\\A\\xef\\xbb\\xbf|\\r?\\n\\z");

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
            return json(utf8(request.content()).replaceFirst("\\A\\x{feff}", ""));
        }
        if (CUT_SECRET.matcher(formText(request)).find()) {
            throw new IllegalArgumentException(
                    "invalid form: a password or secret ends with an ampersand; write it as %26 if it is part of the value, and remove it otherwise");
        }
        return form(request);
    }

    private static String formText(HttpRequest request) {
        return FILE_PADDING
                .matcher(new String(request.content(), StandardCharsets.ISO_8859_1))
                .replaceAll("");
    }

    /** Parses the body as a form regardless of its Content-Type, which {@code /api/v1} clients need not send. Some of them end every field with an ampersand, so that is accepted here. */
    public static Map<String, List<String>> form(HttpRequest request) {
        String text = formText(request);
        if (text.stripLeading().startsWith("{")) {
            throw new IllegalArgumentException(
                    "invalid form: the body looks like JSON, which requires the header Content-Type: " + JSON);
        }
        String header = request.header(HttpHeaderNames.CONTENT_TYPE);
        boolean latin1 = header != null && header.toLowerCase(Locale.ROOT).contains("iso-8859-1");
        try {
            return UrlEncoding.fields(text, latin1);
        } catch (IllegalArgumentException broken) {
            throw new IllegalArgumentException("invalid form: " + broken.getMessage(), broken);
        }
    }

    private static String utf8(byte[] content) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(content))
                    .toString();
        } catch (CharacterCodingException failure) {
            throw new IllegalArgumentException("the body is not UTF-8", failure);
        }
    }

    private static Map<String, List<String>> json(String text) {
        Map<String, List<String>> fields = new LinkedHashMap<>();
        Set<String> names = new HashSet<>();
        try (JsonParser json = Json.FACTORY.createParser(text)) {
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
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(json.getText())) {
            throw new IllegalArgumentException("\"" + name + "\" contains half of a Unicode surrogate pair");
        }
        return json.getText();
    }
}

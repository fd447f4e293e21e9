package org.trestle.protocol.json;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/** Reads and writes the JSON in stanzas, and in rows that store data from clients. */
public final class Json {
    /** Limits a string in any input. A lower limit could make a stored row unreadable. */
    private static final int MAX_STRING_CHARS = 20_000_000;

    /**
     * With these defaults, each thread has its own buffers, and UTF-8 output escapes the characters above U+FFFF, so that
     * all releases write the same bytes. Thread-safe.
     */
    private static final JsonFactory FACTORY = JsonFactory.builderWithJackson2Defaults()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(MAX_STRING_CHARS)
                    .build())
            .build();

    private static final int MAX_DEPTH = 20;

    /** A callback that writes the name/value pairs of a JSON object, or a whole value. */
    @FunctionalInterface
    public interface Members {
        void write(JsonGenerator json);
    }

    private Json() {}

    /** Returns a parser, whose methods throw the unchecked {@link JacksonException} for invalid input. */
    public static JsonParser parser(String text) {
        return FACTORY.createParser(ObjectReadContext.empty(), text);
    }

    /** See {@link #parser(String)}. */
    public static JsonParser parser(byte[] bytes) {
        return FACTORY.createParser(ObjectReadContext.empty(), bytes);
    }

    /** See {@link #parser(String)}. The parser wraps a failure of the stream in a {@link JacksonIOException}. */
    public static JsonParser parser(InputStream in) {
        return FACTORY.createParser(ObjectReadContext.empty(), in);
    }

    /** Serializes one object. */
    public static String object(Members members) {
        return serialize(json -> {
            json.writeStartObject();
            members.write(json);
            json.writeEndObject();
        });
    }

    /**
     * Returns a mutable object that preserves the order of its members. The arguments alternate between names and
     * values.
     */
    public static Map<String, @Nullable Object> of(Object... namesAndValues) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put(namesAndValues[i].toString(), namesAndValues[i + 1]);
        }
        return object;
    }

    /** Copies a parsed JSON object into a map with string keys. */
    public static Map<String, @Nullable Object> of(Map<?, ?> read) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        read.forEach((name, value) -> object.put(String.valueOf(name), value));
        return object;
    }

    /** Serializes a value that consists of the types that {@link #read} returns. */
    public static String text(@Nullable Object value) {
        return serialize(json -> write(json, value));
    }

    /** Serializes one value as UTF-8. */
    public static byte[] bytes(Members content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
            content.write(json);
        }
        return bytes.toByteArray();
    }

    /** Serializes one value. */
    public static String serialize(Members content) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
            content.write(json);
        }
        return text.toString();
    }

    public static void write(JsonGenerator json, @Nullable Object value) {
        if (value instanceof Map<?, ?> object) {
            json.writeStartObject();
            for (Map.Entry<?, ?> each : object.entrySet()) {
                json.writeName(String.valueOf(each.getKey()));
                write(json, each.getValue());
            }
            json.writeEndObject();
        } else if (value instanceof List<?> array) {
            json.writeStartArray();
            for (Object each : array) {
                write(json, each);
            }
            json.writeEndArray();
        } else if (value instanceof Number number) {
            json.writeNumber(number.toString());
        } else if (value instanceof Boolean flag) {
            json.writeBoolean(flag);
        } else if (value == null) {
            json.writeNull();
        } else {
            json.writeString(value.toString());
        }
    }

    /** Parses an object. Returns null if the text is not a JSON object or is nested too deeply. */
    public static @Nullable Map<String, @Nullable Object> read(String text) {
        try (JsonParser json = parser(text)) {
            return json.nextToken() == JsonToken.START_OBJECT ? object(json, 1) : null;
        } catch (JacksonException notJson) {
            return null;
        }
    }

    private static @Nullable Object value(JsonParser json, int depth) {
        if (depth > MAX_DEPTH) {
            throw new StreamReadException(json, "JSON is nested too deeply");
        }
        return switch (json.currentToken()) {
            case START_OBJECT -> object(json, depth + 1);
            case START_ARRAY -> {
                List<@Nullable Object> array = new ArrayList<>();
                while (json.nextToken() != JsonToken.END_ARRAY) {
                    array.add(value(json, depth + 1));
                }
                yield array;
            }
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> json.getNumberValue();
            case VALUE_TRUE -> true;
            case VALUE_FALSE -> false;
            case VALUE_NULL -> null;
            default -> json.getString();
        };
    }

    private static Map<String, @Nullable Object> object(JsonParser json, int depth) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            json.nextToken();
            object.put(name, value(json, depth));
        }
        return object;
    }
}

package org.trestle.xmpp.feature.jitsi;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.xml.Element;

/** JSON inside of stanzas, and in rows that keep what clients have sent. */
public final class Json {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final int MOST_DEPTH = 20;

    /** Writes the members of an object. */
    @FunctionalInterface
    public interface Members {
        void write(JsonGenerator json) throws IOException;
    }

    private Json() {}

    /** The element {@code json-message} with this object in it. */
    public static Element message(Members members) {
        return carrier(object(members)).build();
    }

    /** The same with the room that it is about, which the focus wants to read outside of it. */
    public static Element message(BareJid room, Members members) {
        return carrier(object(members)).attribute("room", room.toString()).build();
    }

    /** The same with an object that there is. */
    public static Element message(Map<String, @Nullable Object> object) {
        return carrier(text(object)).build();
    }

    /** Clients resolve entities once more before they parse: one for a quotation mark would end the string that it stands in. */
    private static Element.Builder carrier(String json) {
        return Element.of("json-message", Jitsi.NAMESPACE).text(json.replace("&", "\\u0026"));
    }

    /** One object. */
    public static String object(Members members) {
        return text(json -> {
            json.writeStartObject();
            members.write(json);
            json.writeEndObject();
        });
    }

    /** An object to keep or to write, with these members in this order: names and values in turn. */
    public static Map<String, @Nullable Object> of(Object... namesAndValues) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put(namesAndValues[i].toString(), namesAndValues[i + 1]);
        }
        return object;
    }

    /** The same object, as what it is. */
    public static Map<String, @Nullable Object> of(Map<?, ?> read) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        read.forEach((name, value) -> object.put(String.valueOf(name), value));
        return object;
    }

    /** What {@link #read} has read, or was made of the same classes. */
    public static String text(@Nullable Object value) {
        return text(json -> write(json, value));
    }

    private static String text(Members content) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            content.write(json);
        } catch (IOException inMemory) {
            throw new IllegalStateException(inMemory);
        }
        return text.toString();
    }

    public static void write(JsonGenerator json, @Nullable Object value) throws IOException {
        if (value instanceof Map<?, ?> object) {
            json.writeStartObject();
            for (Map.Entry<?, ?> each : object.entrySet()) {
                json.writeFieldName(String.valueOf(each.getKey()));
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

    /** The members of an object; null when the text is none, or nests too deeply. */
    public static @Nullable Map<String, @Nullable Object> read(String text) {
        try (JsonParser json = FACTORY.createParser(text)) {
            return json.nextToken() == JsonToken.START_OBJECT ? object(json, 1) : null;
        } catch (IOException notJson) {
            return null;
        }
    }

    private static @Nullable Object value(JsonParser json, int depth) throws IOException {
        if (depth > MOST_DEPTH) {
            throw new IOException("too deep");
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
            default -> json.getText();
        };
    }

    private static Map<String, @Nullable Object> object(JsonParser json, int depth) throws IOException {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            json.nextToken();
            object.put(name, value(json, depth));
        }
        return object;
    }
}

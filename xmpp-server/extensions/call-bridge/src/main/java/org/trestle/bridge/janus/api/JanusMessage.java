package org.trestle.bridge.janus.api;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.json.Json;

/** A JSON object from Janus. A member that is missing or has another type reads as empty, zero or false. */
public record JanusMessage(Map<?, ?> members) {
    /** Returns an empty message if the text is not a JSON object. */
    public static JanusMessage parse(String text) {
        return of(Json.read(text));
    }

    private static JanusMessage of(@Nullable Object value) {
        return new JanusMessage(value instanceof Map<?, ?> object ? object : Map.of());
    }

    public String text(String name) {
        return members.get(name) instanceof String text ? text : "";
    }

    public long number(String name) {
        return members.get(name) instanceof Number number ? number.longValue() : 0;
    }

    public JanusMessage object(String name) {
        return of(members.get(name));
    }

    public List<JanusMessage> objects(String name) {
        return members.get(name) instanceof List<?> list
                ? list.stream().map(JanusMessage::of).toList()
                : List.of();
    }

    /** Returns the part of the message that the plugin has written. */
    public JanusMessage pluginData() {
        return object("plugindata").object("data");
    }

    /** Returns the attached session description, or an empty string. */
    public String sdp() {
        return object("jsep").text("sdp");
    }
}

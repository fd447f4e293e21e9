package org.trestle.feature.jitsi;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.xml.Element;

/** Builds the {@code json-message} elements in which Jitsi Meet carries JSON. */
public final class JsonMessage {
    private JsonMessage() {}

    /** Returns a {@code json-message} element that contains the object. */
    public static Element of(Json.Members members) {
        return messageElement(Json.object(members)).build();
    }

    /**
     * Returns a {@code json-message} element that also names the room in a {@code room} attribute. The focus reads the
     * room from that attribute, not from the JSON.
     */
    public static Element of(BareJid room, Json.Members members) {
        return messageElement(Json.object(members))
                .attribute("room", room.toString())
                .build();
    }

    /** Returns a {@code json-message} element that contains an existing object. */
    public static Element of(Map<String, @Nullable Object> object) {
        return messageElement(Json.text(object)).build();
    }

    /**
     * Builds a {@code json-message} element in which every ampersand is written as a JSON Unicode escape. Clients
     * resolve XML entities a second time before they parse the JSON. Without the escape, user text that spells the
     * entity for a quotation mark could end a JSON string early.
     */
    private static Element.Builder messageElement(String json) {
        return Element.of("json-message", JitsiProtocolConstants.NAMESPACE).text(json.replace("&", "\\u0026"));
    }
}

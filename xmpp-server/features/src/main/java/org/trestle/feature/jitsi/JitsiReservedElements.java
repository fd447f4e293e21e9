package org.trestle.feature.jitsi;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.xml.Element;

/**
 * Filters that match the elements which participants must not send, because Jitsi clients assume that they come from
 * the server. The filters ignore namespaces, because clients look these elements up only by local name or by a literal
 * {@code xmlns} attribute.
 */
final class JitsiReservedElements {
    /** The values of {@code type} in the JSON messages that only the server sends. */
    private static final Set<String> SERVER_TYPES = Set.of(
            "lobby-notify",
            "av_moderation",
            "breakout_rooms",
            "file-sharing",
            "polls",
            "room_metadata",
            "speakerstats",
            "visitors");

    private static final Set<String> MUC_USER_CHILDREN = Set.of("item", "status", "destroy");

    static final ElementFilter IN_PRESENCE = new ElementFilter(
            List.of("identity", "permissions", "flip_device", "ignore", "x"),
            element -> !element.name().equals("x")
                    || element.children().stream().anyMatch(child -> MUC_USER_CHILDREN.contains(child.name())));

    static final ElementFilter IN_MESSAGE = new ElementFilter(
            List.of("display-name", "delay", "json-message"),
            element -> !element.name().equals("json-message") || posesAsServer(element));

    /**
     * Matches {@code subject} elements. Jitsi's client displays a subject from any message, even if the room has not
     * accepted that message as a subject change.
     */
    static final ElementFilter SUBJECT = new ElementFilter(List.of("subject"), element -> true);

    private JitsiReservedElements() {}

    /**
     * Returns whether a participant's {@code json-message} element imitates a message from the server. Some clients
     * resolve XML entities a second time before they parse the JSON, so the text is checked both with and without that
     * second decoding.
     */
    private static boolean posesAsServer(Element message) {
        String text = message.text();
        String resolved = text.replace("&quot;", "\"")
                .replace("&apos;", "'")
                .replace("&lt;", "<")
                .replace("&gt;", ">")
                .replace("&amp;", "&");
        return message.firstChild() != null
                || !isOfParticipant(resolved)
                || (!resolved.equals(text) && text.contains("\"") && !isOfParticipant(text));
    }

    private static boolean isOfParticipant(String json) {
        Map<String, @Nullable Object> object = Json.read(json);
        return object != null && !SERVER_TYPES.contains(String.valueOf(object.get("type")));
    }
}

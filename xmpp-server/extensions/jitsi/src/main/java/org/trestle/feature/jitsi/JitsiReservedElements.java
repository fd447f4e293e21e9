package org.trestle.feature.jitsi;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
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

    /** The types of subtitles, which name their speaker. Only a service account may send them. */
    private static final Set<String> SUBTITLE_TYPES = Set.of("transcription-result", "translation-result");

    private static final Set<String> MUC_USER_CHILDREN = Set.of("item", "status", "destroy");

    static final ElementFilter IN_PRESENCE = new ElementFilter(
            List.of("identity", "permissions", "flip_device", "ignore", "x"),
            element -> !element.name().equals("x")
                    || element.children().stream().anyMatch(child -> MUC_USER_CHILDREN.contains(child.name())));

    static final ElementFilter IN_MESSAGE =
            inMessage(type -> SERVER_TYPES.contains(type) || SUBTITLE_TYPES.contains(type));

    static final ElementFilter IN_SERVICE_MESSAGE = inMessage(SERVER_TYPES::contains);

    /** Matches the features of a token in a stored presence. A claim of the same name in the identity has another namespace. */
    static final ElementFilter PERMISSIONS = new ElementFilter(
            List.of("permissions"), element -> element.namespace().equals(JitsiProtocolConstants.NAMESPACE));

    /**
     * Matches {@code subject} elements. Jitsi's client displays a subject from any message, even if the room has not
     * accepted that message as a subject change.
     */
    static final ElementFilter SUBJECT = new ElementFilter(List.of("subject"), element -> true);

    private JitsiReservedElements() {}

    private static ElementFilter inMessage(Predicate<String> isReservedType) {
        return new ElementFilter(
                List.of("display-name", "nick", "delay", "json-message"),
                element -> !element.name().equals("json-message") || posesAsServer(element, isReservedType));
    }

    /**
     * Returns whether a participant's {@code json-message} element imitates a message from the server. Some clients
     * resolve XML entities a second time before they parse the JSON, so the text is checked both with and without that
     * second decoding.
     */
    private static boolean posesAsServer(Element message, Predicate<String> isReservedType) {
        String text = message.text();
        String resolved = text.replace("&quot;", "\"")
                .replace("&apos;", "'")
                .replace("&lt;", "<")
                .replace("&gt;", ">")
                .replace("&amp;", "&");
        return message.firstChild() != null
                || !isOfParticipant(resolved, isReservedType)
                || (!resolved.equals(text) && text.contains("\"") && !isOfParticipant(text, isReservedType));
    }

    private static boolean isOfParticipant(String json, Predicate<String> isReservedType) {
        Map<String, @Nullable Object> object = Json.read(json);
        return object != null && !isReservedType.test(String.valueOf(object.get("type")));
    }
}

package org.trestle.bridge.call;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;

/**
 * The state that a participant announces to the other participants. The bridge forwards no other content of a presence
 * stanza.
 *
 * @param name the display name
 * @param audio whether the microphone is on
 * @param video {@code camera} or {@code nothing}; {@code screen} if a client sends its screen in place of the camera
 * @param screen whether the participant shares the screen beside the camera
 * @param hand whether the participant's hand is raised
 * @param quality the participant's own rating of its connection: {@code good}, {@code fair}, {@code poor} or null
 * @param reduction by how many steps the participant's computer, which is overloaded, asks the others to reduce their video
 */
public record ParticipantState(
        String name,
        boolean audio,
        String video,
        boolean screen,
        boolean hand,
        @Nullable String quality,
        int reduction) {
    static final String NICK = "http://jabber.org/protocol/nick";
    static final String NAME_RULE =
            "the name must have 1 to 80 characters, without angle brackets or control characters";

    /** Bidirectional overrides are excluded because they would reorder the text around the name. */
    private static final Pattern NAME =
            Pattern.compile("[^<>\\p{Cc}\\u2028\\u2029\\u202a-\\u202e\\u2066-\\u2069]{1,80}");

    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Z}\\p{Cf}]*");
    private static final List<String> VIDEO_SOURCES = List.of("camera", "screen", "nothing");
    private static final List<String> QUALITIES = List.of("good", "fair", "poor");

    private static final List<String> REDUCTIONS = List.of("", "1", "2");

    /** Returns the state in a presence, or null if the name violates {@link #NAME_RULE}. */
    static @Nullable ParticipantState of(Presence presence) {
        Element nick = presence.child("nick", NICK);
        String name = nick == null ? "" : nick.text().strip();
        if (!NAME.matcher(name).matches() || INVISIBLE.matcher(name).matches()) {
            return null;
        }
        Element media = presence.child("media", CallProtocol.NAMESPACE);
        String video = attribute(media, "video");
        String quality = attribute(media, "quality");
        return new ParticipantState(
                name,
                attribute(media, "audio").equals("on"),
                VIDEO_SOURCES.contains(video) ? video : "nothing",
                attribute(media, "screen").equals("on"),
                presence.child("hand", CallProtocol.NAMESPACE) != null,
                QUALITIES.contains(quality) ? quality : null,
                Math.max(0, REDUCTIONS.indexOf(attribute(media, "reduction"))));
    }

    private static String attribute(@Nullable Element media, String name) {
        return media == null ? "" : Objects.requireNonNullElse(media.attribute(name), "");
    }

    ParticipantState muted() {
        return new ParticipantState(name, false, video, screen, hand, quality, reduction);
    }

    ParticipantState withHandLowered() {
        return new ParticipantState(name, audio, video, screen, false, quality, reduction);
    }
}

package org.trestle.node.bridge.call;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.calls.CallsFeature;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.xml.Element;

/**
 * The state that a participant announces to the other participants. The bridge forwards no other content of a presence
 * stanza.
 *
 * @param name the display name
 * @param audio whether the microphone is on
 * @param video {@code camera}, {@code screen} or {@code nothing}
 */
public record ParticipantState(String name, boolean audio, String video) {
    static final String NICK = "http://jabber.org/protocol/nick";
    static final String NAME_RULE =
            "the name must have 1 to 80 characters, without angle brackets or control characters";

    /** Bidirectional overrides are excluded because they would reorder the text around the name. */
    private static final Pattern NAME =
            Pattern.compile("[^<>\\p{Cc}\\u2028\\u2029\\u202a-\\u202e\\u2066-\\u2069]{1,80}");

    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Z}\\p{Cf}]*");
    private static final List<String> VIDEO_SOURCES = List.of("camera", "screen", "nothing");

    /** Returns the state in a presence, or null if the name violates {@link #NAME_RULE}. */
    static @Nullable ParticipantState of(Presence presence) {
        Element nick = presence.child("nick", NICK);
        String name = nick == null ? "" : nick.text().strip();
        if (!NAME.matcher(name).matches() || INVISIBLE.matcher(name).matches()) {
            return null;
        }
        Element media = presence.child("media", CallsFeature.NAMESPACE);
        String video = media == null ? "" : Objects.requireNonNullElse(media.attribute("video"), "");
        return new ParticipantState(
                name,
                media != null && "on".equals(media.attribute("audio")),
                VIDEO_SOURCES.contains(video) ? video : "nothing");
    }

    ParticipantState muted() {
        return new ParticipantState(name, false, video);
    }
}

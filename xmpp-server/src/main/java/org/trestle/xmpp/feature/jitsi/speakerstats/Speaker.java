package org.trestle.xmpp.feature.jitsi.speakerstats;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Json;

/**
 * The speaking time of one participant.
 *
 * @param total the milliseconds spoken, excluding the current turn
 * @param since the start of the current turn in milliseconds since the epoch; 0 if the participant is silent
 */
record Speaker(String name, long total, long since) {

    static Speaker of(Map<String, @Nullable Object> meeting, String nick) {
        return meeting.get(nick) instanceof Map<?, ?> kept
                        && kept.get("total") instanceof Number total
                        && kept.get("since") instanceof Number since
                ? new Speaker(String.valueOf(kept.get("name")), total.longValue(), since.longValue())
                : new Speaker("", 0, 0);
    }

    boolean speaks() {
        return since > 0;
    }

    Speaker called(String now) {
        return new Speaker(now, total, since);
    }

    Speaker since(long now) {
        return new Speaker(name, total, now);
    }

    Speaker until(long now) {
        return speaks() ? new Speaker(name, total + Math.max(0, now - since), 0) : this;
    }

    void put(Map<String, @Nullable Object> meeting, String nick) {
        meeting.put(nick, Json.of("name", name, "total", total, "since", since));
    }
}

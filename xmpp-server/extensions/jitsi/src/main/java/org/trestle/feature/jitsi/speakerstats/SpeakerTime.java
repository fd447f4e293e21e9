package org.trestle.feature.jitsi.speakerstats;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.json.Json;

/**
 * The speaking time of one participant.
 *
 * @param total the milliseconds spoken, excluding the current turn
 * @param since the start of the current turn in milliseconds since the epoch; 0 if the participant is silent
 */
record SpeakerTime(String name, long total, long since) {

    static SpeakerTime of(Map<String, @Nullable Object> meeting, String nick) {
        return meeting.get(nick) instanceof Map<?, ?> stored
                        && stored.get("total") instanceof Number total
                        && stored.get("since") instanceof Number since
                ? new SpeakerTime(String.valueOf(stored.get("name")), total.longValue(), since.longValue())
                : new SpeakerTime("", 0, 0);
    }

    boolean isSpeaking() {
        return since > 0;
    }

    SpeakerTime withName(String now) {
        return new SpeakerTime(now, total, since);
    }

    SpeakerTime since(long now) {
        return new SpeakerTime(name, total, now);
    }

    SpeakerTime until(long now) {
        return isSpeaking() ? new SpeakerTime(name, total + Math.max(0, now - since), 0) : this;
    }

    void put(Map<String, @Nullable Object> meeting, String nick) {
        meeting.put(nick, Json.of("name", name, "total", total, "since", since));
    }
}

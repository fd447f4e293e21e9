package org.trestle.feature.jitsi.avmoderation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.json.Json;

/**
 * The moderation state of one media type in a meeting.
 *
 * @param actor the occupant JID of the moderator who enabled or disabled moderation
 * @param whitelist the occupant JIDs that may unmute
 * @param startMuted the room metadata's {@code startMuted} value from before moderation was enabled; it is restored
 *     when moderation is disabled
 */
record MediaModeration(boolean enabled, String actor, List<String> whitelist, boolean startMuted) {
    /** The supported media types. */
    static final List<String> MEDIA = List.of("audio", "video", "desktop");

    static MediaModeration of(Map<String, @Nullable Object> meeting, String media) {
        if (!(meeting.get(media) instanceof Map<?, ?> stored)) {
            return new MediaModeration(false, "", List.of(), false);
        }
        List<String> whitelist = new ArrayList<>();
        if (stored.get("whitelist") instanceof List<?> all) {
            all.forEach(each -> whitelist.add(String.valueOf(each)));
        }
        return new MediaModeration(
                Boolean.TRUE.equals(stored.get("enabled")),
                String.valueOf(stored.get("actor")),
                whitelist,
                Boolean.TRUE.equals(stored.get("startMuted")));
    }

    MediaModeration with(String occupant) {
        List<String> more = new ArrayList<>(whitelist);
        if (!more.contains(occupant)) {
            more.add(occupant);
        }
        return new MediaModeration(enabled, actor, more, startMuted);
    }

    MediaModeration without(String occupant) {
        return new MediaModeration(
                enabled,
                actor,
                whitelist.stream().filter(each -> !each.equals(occupant)).toList(),
                startMuted);
    }

    void put(Map<String, @Nullable Object> meeting, String media) {
        meeting.put(
                media, Json.of("enabled", enabled, "actor", actor, "whitelist", whitelist, "startMuted", startMuted));
    }
}

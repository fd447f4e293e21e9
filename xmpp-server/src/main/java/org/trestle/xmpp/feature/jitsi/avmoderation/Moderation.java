package org.trestle.xmpp.feature.jitsi.avmoderation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Json;

/**
 * The moderation state of one media type in a meeting.
 *
 * @param actor the occupant JID of the moderator who enabled or disabled moderation
 * @param whitelist the occupant JIDs that may unmute
 * @param startMuted the value in the room metadata before moderation was enabled
 */
record Moderation(boolean enabled, String actor, List<String> whitelist, boolean startMuted) {
    /** The supported media types. */
    static final List<String> MEDIA = List.of("audio", "video", "desktop");

    static Moderation of(Map<String, @Nullable Object> meeting, String media) {
        if (!(meeting.get(media) instanceof Map<?, ?> kept)) {
            return new Moderation(false, "", List.of(), false);
        }
        List<String> whitelist = new ArrayList<>();
        if (kept.get("whitelist") instanceof List<?> all) {
            all.forEach(each -> whitelist.add(String.valueOf(each)));
        }
        return new Moderation(
                Boolean.TRUE.equals(kept.get("enabled")),
                String.valueOf(kept.get("actor")),
                whitelist,
                Boolean.TRUE.equals(kept.get("startMuted")));
    }

    Moderation with(String occupant) {
        List<String> more = new ArrayList<>(whitelist);
        if (!more.contains(occupant)) {
            more.add(occupant);
        }
        return new Moderation(enabled, actor, more, startMuted);
    }

    Moderation without(String occupant) {
        return new Moderation(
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

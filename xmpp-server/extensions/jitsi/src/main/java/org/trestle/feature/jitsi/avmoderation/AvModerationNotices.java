package org.trestle.feature.jitsi.avmoderation;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.xml.Element;
import tools.jackson.core.JsonGenerator;

/** Builds the moderation notifications for one media type of a meeting, which clients and the focus receive. */
record AvModerationNotices(BareJid room, String media) {

    private void writeHeader(JsonGenerator json) {
        json.writeStringProperty("type", AvModerationService.TYPE);
        json.writeStringProperty("room", room.toString());
        json.writeStringProperty("mediaType", media);
    }

    /** Builds the notification for all occupants that moderation has been enabled or disabled. */
    Element enabled(MediaModeration now) {
        return JsonMessage.of(json -> {
            writeHeader(json);
            json.writeBooleanProperty("enabled", now.enabled());
            json.writeStringProperty("actor", now.actor());
        });
    }

    /** Builds the notification that tells the moderators and the focus which participants may unmute. */
    Element whitelist(MediaModeration now, boolean removed) {
        return JsonMessage.of(json -> {
            writeHeader(json);
            json.writeObjectPropertyStart("whitelists");
            json.writeName(media);
            Json.write(json, now.whitelist());
            json.writeEndObject();
            if (removed) {
                json.writeBooleanProperty("removed", true);
            }
        });
    }

    /**
     * Builds the notification that tells one participant that permission to unmute has been granted or revoked.
     *
     * @param by the moderator who asks the participant to unmute, or null
     */
    Element approved(boolean allowed, @Nullable String by) {
        return JsonMessage.of(json -> {
            writeHeader(json);
            json.writeBooleanProperty(allowed ? "approved" : "removed", true);
            if (by != null) {
                json.writeStringProperty("from", by);
            }
        });
    }
}

package org.trestle.feature.jitsi.avmoderation;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.xml.Element;

/** Builds the moderation notifications for one media type of a meeting, which clients and the focus receive. */
record AvModerationNotices(BareJid room, String media) {

    private void writeHeader(JsonGenerator json) throws IOException {
        json.writeStringField("type", AvModerationService.TYPE);
        json.writeStringField("room", room.toString());
        json.writeStringField("mediaType", media);
    }

    /** Builds the notification for all occupants that moderation has been enabled or disabled. */
    Element enabled(MediaModeration now) {
        return JsonMessage.of(json -> {
            writeHeader(json);
            json.writeBooleanField("enabled", now.enabled());
            json.writeStringField("actor", now.actor());
        });
    }

    /** Builds the notification that tells the moderators and the focus which participants may unmute. */
    Element whitelist(MediaModeration now, boolean removed) {
        return JsonMessage.of(json -> {
            writeHeader(json);
            json.writeObjectFieldStart("whitelists");
            json.writeFieldName(media);
            Json.write(json, now.whitelist());
            json.writeEndObject();
            if (removed) {
                json.writeBooleanField("removed", true);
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
            json.writeBooleanField(allowed ? "approved" : "removed", true);
            if (by != null) {
                json.writeStringField("from", by);
            }
        });
    }
}

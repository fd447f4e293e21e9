package org.trestle.feature.jitsi.metadata;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.feature.jitsi.permissions.PermissionsService;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/** Stores the metadata object of each meeting, and sends every change to all occupants, including the focus. */
public final class RoomMetadataService implements JitsiService {
    static final String TYPE = "room_metadata";

    /** The keys that only the server may set, because the focus trusts them. */
    private static final Set<String> SERVER_KEYS = Set.of(
            "allownersEnabled",
            "asyncTranscription",
            "audioTranslationAvailable",
            "audioTranslationRequests",
            "conferencePresetsServiceEnabled",
            "dialinEnabled",
            "lobbyEnabled",
            "moderators",
            "participants",
            "participantsSoftLimit",
            "services",
            "transcriberType",
            "transcription",
            "translation",
            "visitorsEnabled");

    private final PermissionsService permissions;
    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData data;

    public RoomMetadataService(PermissionsService permissions) {
        this.permissions = permissions;
    }

    @Override
    public String label() {
        return "metadata";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        data = all.json("metadata", (room, before, after) -> {
            if (!after.isEmpty()) {
                // Send the new metadata to all occupants. Empty metadata is not sent, because it means that the meeting
                // has ended.
                all.send(this, room, occupant -> true, JsonMessage.of(room, json -> {
                    json.writeStringProperty("type", TYPE);
                    json.writeName("metadata");
                    Json.write(json, withSettings(room, after));
                }));
            }
        });
    }

    /** Returns the stored metadata together with the keys that follow from the installation's settings. */
    Map<String, @Nullable Object> withSettings(BareJid room, Map<String, @Nullable Object> stored) {
        Map<String, @Nullable Object> all = Json.of(stored);
        if (Objects.requireNonNull(meetings).isOn(JitsiSwitch.TRANSCRIPTION, room)) {
            all.put("asyncTranscription", true);
        }
        return all;
    }

    private JsonMeetingData data() {
        return Objects.requireNonNull(data);
    }

    @Override
    public RoomRules inMeetings() {
        return new MetadataRules(this, Objects.requireNonNull(meetings), data());
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        Map<String, @Nullable Object> update = request.element().name().equals(TYPE)
                ? Json.read(request.element().text())
                : null;
        if (update == null || !(update.get("key") instanceof String key) || update.get("data") == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE + " with JSON: key and data"));
        } else if (SERVER_KEYS.contains(key)) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "only the server may set " + key));
        } else if (request.requireModerator() && mayTranscribe(request, key, update.get("data"))) {
            request.reportFailure(
                    data().chargedTo(request).change(request.room(), now -> now.put(key, update.get("data"))));
        }
    }

    /** The focus starts to transcribe when it sees this key. Replies with an error if the sender may not set it. */
    private boolean mayTranscribe(ParticipantServiceRequest request, String key, @Nullable Object value) {
        boolean starts = key.equals("recording")
                && value instanceof Map<?, ?> recording
                && recording.get("isTranscribingEnabled") != null
                && !Boolean.FALSE.equals(recording.get("isTranscribingEnabled"));
        StanzaError error =
                starts ? permissions.check(request.room(), request.sender(), PermissionsService.SUBTITLES) : null;
        if (error != null) {
            request.refuse(error);
        }
        return error == null;
    }

    /** Returns the error if a moderator has turned on a restriction, and the occupant lacks the permission that exempts from it. */
    public @Nullable StanzaError checkRestriction(
            BareJid room, Occupant occupant, String restriction, String permission) {
        boolean isOn = get(room).get("permissions") instanceof Map<?, ?> all
                && all.get(restriction) != null
                && !Boolean.FALSE.equals(all.get(restriction));
        return isOn && permissions.check(room, occupant, permission) != null
                ? StanzaError.of(Condition.NOT_ALLOWED, "in this meeting, you need the permission " + permission)
                : null;
    }

    public Map<String, @Nullable Object> get(BareJid room) {
        return data().get(room);
    }

    /**
     * Adds an edit of the room metadata to {@code change}, so that another service can commit it atomically with its
     * own writes.
     */
    public void change(Change.Builder change, BareJid room, Consumer<Map<String, @Nullable Object>> edit) {
        data().change(change, room, edit);
    }
}

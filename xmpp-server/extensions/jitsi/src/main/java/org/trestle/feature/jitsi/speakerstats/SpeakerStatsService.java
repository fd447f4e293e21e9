package org.trestle.feature.jitsi.speakerstats;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Accumulates how long each participant of a meeting has spoken. A client reports when its user becomes the dominant
 * speaker. The totals are sent only to joining participants, because clients that are already in the meeting compute
 * them themselves.
 *
 * <p>Reports of facial expressions are discarded, because each would be a replicated write.
 */
public final class SpeakerStatsService implements JitsiService {
    private static final String TYPE = "speakerstats";

    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData data;

    @Override
    public String label() {
        return "speakerstats";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        data = all.json("speaker-stats", (room, before, after) -> {});
        all.rooms().listen(new RoomListener() {
            @Override
            public void onJoined(BareJid room, Occupant occupant, boolean isHere) {
                if (isHere && !occupant.nick().equals(JitsiProtocolConstants.FOCUS_NICK)) {
                    sendState(room, occupant);
                }
            }

            // Stops counting the speaking time of a participant who left while speaking. Runs on every node, because
            // the speaker's node may have failed; only the first commit changes the stored time.
            @Override
            public void onLeft(BareJid room, Occupant occupant, boolean isHere) {
                if (SpeakerTime.of(data().get(room), occupant.nick()).isSpeaking()) {
                    long now = now();
                    all.timers()
                            .after(
                                    Duration.ZERO,
                                    () -> data().change(room, stored -> silence(stored, occupant.nick(), now)));
                }
            }
        });
    }

    private JsonMeetingData data() {
        return Objects.requireNonNull(data);
    }

    private long now() {
        return Objects.requireNonNull(meetings).timers().now().toEpochMilli();
    }

    /** Ignores reports of facial expressions; clients work without them. */
    @Override
    public boolean ignores(Element request) {
        return request.name().equals("faceLandmarks");
    }

    @Override
    public OptionalInt rewrittenBytes(BareJid room, Occupant sender, Element request) {
        return OptionalInt.of(data().bytes(room));
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        if (!request.element().name().equals(TYPE)) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE));
            return;
        }
        long now = now();
        boolean silent = "true".equals(request.element().attribute("silence"));
        String nick = request.sender().nick();
        request.reportFailure(data().chargedTo(request).change(request.room(), stored -> {
            silence(stored, now);
            SpeakerTime.of(stored, nick)
                    .withName(JitsiProtocolConstants.displayName(request.sender()))
                    .since(silent ? 0 : now)
                    .put(stored, nick);
        }));
    }

    /** Stops counting the speaking time of everyone who is currently marked as speaking. */
    private static void silence(Map<String, @Nullable Object> stored, long now) {
        List.copyOf(stored.keySet()).forEach(nick -> silence(stored, nick, now));
    }

    private static void silence(Map<String, @Nullable Object> stored, String nick, long now) {
        SpeakerTime speaker = SpeakerTime.of(stored, nick);
        if (speaker.isSpeaking()) {
            speaker.until(now).put(stored, nick);
        }
    }

    private void sendState(BareJid room, Occupant newcomer) {
        Map<String, @Nullable Object> stored = data().get(room);
        long now = now();
        if (!stored.isEmpty()) {
            Objects.requireNonNull(meetings).send(this, room, newcomer::equals, JsonMessage.of(json -> {
                json.writeStringProperty("type", TYPE);
                json.writeObjectPropertyStart("users");
                for (String nick : stored.keySet()) {
                    SpeakerTime speaker = SpeakerTime.of(stored, nick).until(now);
                    json.writeObjectPropertyStart(nick);
                    json.writeStringProperty("displayName", speaker.name());
                    json.writeNumberProperty("totalDominantSpeakerTime", speaker.total());
                    json.writeEndObject();
                }
                json.writeEndObject();
            }));
        }
    }
}

package org.trestle.feature.jitsi.avmoderation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.feature.jitsi.metadata.RoomMetadataService;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Stores the audio and video moderation state of meetings, and notifies the affected participants. While a media type
 * is moderated, the room metadata makes new participants start muted.
 */
public final class AvModerationService implements JitsiService {
    static final String TYPE = "av_moderation";
    private static final String START_MUTED = "startMuted";

    private final RoomMetadataService metadata;
    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData data;

    public AvModerationService(RoomMetadataService metadata) {
        this.metadata = metadata;
    }

    @Override
    public String label() {
        return "avmoderation";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        data = all.json("av-moderation", this::changed);
        all.rooms().listen(new RoomListener() {
            @Override
            public void onJoined(BareJid room, Occupant participant, boolean isHere) {
                if (isHere) {
                    sendState(room, participant);
                }
                onPresenceChanged(room, participant, isHere);
            }

            @Override
            public void onPresenceChanged(BareJid room, Occupant participant, boolean isHere) {
                if (isHere && isModerator(participant)) {
                    approve(room, participant);
                }
            }

            // Runs on every node, because that of the participant may have failed.
            @Override
            public void onLeft(BareJid room, Occupant participant, boolean isHere) {
                Map<String, @Nullable Object> now = data().get(room);
                if (MediaModeration.MEDIA.stream()
                        .anyMatch(media ->
                                MediaModeration.of(now, media).whitelist().contains(room + "/" + participant.nick()))) {
                    all.timers().after(Duration.ZERO, () -> endApprovals(room, participant.nick()));
                }
            }
        });
    }

    @Override
    public RoomRules inMeetings() {
        return new RoomRules() {
            @Override
            public List<Stanza> beforeRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
                return data().bytes(room) == 0 || JitsiProtocolConstants.offeredSession(sender, request) == null
                        ? List.of()
                        : unmuteRequests(room, sender, receiver);
            }
        };
    }

    /**
     * Builds the requests that keep a participant's approvals in effect in a new media session, as after a failover. Jicofo
     * lets the bridge drop the media of a new session until the client asks, which a client that is already unmuted never does.
     */
    private List<Stanza> unmuteRequests(BareJid room, Occupant focus, Occupant participant) {
        Map<String, @Nullable Object> all = data().get(room);
        Jid occupant = room.withResource(participant.nick());
        List<Stanza> requests = new ArrayList<>();
        for (String media : MediaModeration.MEDIA) {
            MediaModeration moderation = MediaModeration.of(all, media);
            if (moderation.enabled() && moderation.whitelist().contains(occupant.toString())) {
                Element unmute = Element.of("mute", JitsiProtocolConstants.NAMESPACE + "/" + media)
                        .attribute("jid", occupant.toString())
                        .text("false")
                        .build();
                requests.add(Iq.of(Iq.Type.SET, occupant, focus.jid(), "unmute:" + media, unmute));
            }
        }
        return requests;
    }

    private JitsiServiceContext meetings() {
        return Objects.requireNonNull(meetings);
    }

    private JsonMeetingData data() {
        return Objects.requireNonNull(data);
    }

    private static boolean isModerator(Occupant participant) {
        return participant.role() == Role.MODERATOR && !participant.nick().equals(JitsiProtocolConstants.FOCUS_NICK);
    }

    /**
     * Adds a moderator to the participants who may unmute, for each media type that is being moderated. This is also
     * done when a participant is promoted to moderator after joining.
     */
    private void approve(BareJid room, Occupant moderator) {
        Map<String, @Nullable Object> now = data().get(room);
        String occupant = room + "/" + moderator.nick();
        for (String media : MediaModeration.MEDIA) {
            MediaModeration moderation = MediaModeration.of(now, media);
            if (moderation.enabled() && !moderation.whitelist().contains(occupant)) {
                meetings().timers().after(Duration.ZERO, () -> setApproval(room, media, occupant, true));
            }
        }
    }

    /** Ends the approvals of a participant who has left, because anybody could take its nickname. */
    private void endApprovals(BareJid room, String nick) {
        data().change(room, now -> {
            Occupant next = meetings().rooms().occupantNamed(room, nick);
            for (String media : MediaModeration.MEDIA) {
                MediaModeration before = MediaModeration.of(now, media);
                if (before.enabled() && (next == null || !isModerator(next))) {
                    before.without(room + "/" + nick).put(now, media);
                }
            }
        });
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        String media = request.element().attribute("mediaType");
        String enable = request.element().attribute("enable");
        String approved = request.element().attribute("jidToWhitelist");
        String rejected = request.element().attribute("jidToBlacklist");
        if (!request.element().name().equals(TYPE) || media == null || !MediaModeration.MEDIA.contains(media)) {
            request.refuse(StanzaError.of(
                    Condition.BAD_REQUEST, "expected " + TYPE + " with a mediaType: audio, video or desktop"));
        } else if (!request.requireModerator()) {
            return;
        } else if (enable != null) {
            enable(request, media, enable.equals("true"));
        } else {
            handleApproval(request, media, approved == null ? rejected : approved, approved != null);
        }
    }

    private void enable(ParticipantServiceRequest request, String media, boolean enabled) {
        BareJid room = request.room();
        String actor = room + "/" + request.sender().nick();
        List<String> moderators = new ArrayList<>();
        if (enabled) {
            meetings().rooms().occupants(room).stream()
                    .filter(AvModerationService::isModerator)
                    .forEach(each -> moderators.add(room + "/" + each.nick()));
        }
        request.reportFailure(data().chargedTo(request)
                .change(
                        room,
                        now -> {
                            MediaModeration before = MediaModeration.of(now, media);
                            if (before.enabled() != enabled) {
                                boolean muted = enabled ? startsMuted(room, media) : before.startMuted();
                                new MediaModeration(enabled, actor, moderators, muted).put(now, media);
                            }
                        },
                        change -> startMuted(
                                change,
                                room,
                                media,
                                enabled
                                        || MediaModeration.of(data().get(room), media)
                                                .startMuted())));
    }

    private boolean startsMuted(BareJid room, String media) {
        return metadata.get(room).get(START_MUTED) instanceof Map<?, ?> now && Boolean.TRUE.equals(now.get(media));
    }

    private void startMuted(Change.Builder change, BareJid room, String media, boolean muted) {
        metadata.change(change, room, all -> {
            Map<String, @Nullable Object> now =
                    all.get(START_MUTED) instanceof Map<?, ?> before ? Json.of(before) : Json.of();
            now.put(media, muted);
            all.put(START_MUTED, now);
        });
    }

    private void handleApproval(
            ParticipantServiceRequest request, String media, @Nullable String occupant, boolean allowed) {
        BareJid room = request.room();
        Occupant target = meetings().rooms().occupants(room).stream()
                .filter(each -> (room + "/" + each.nick()).equals(occupant))
                .findFirst()
                .orElse(null);
        if (target == null || occupant == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "the meeting has no participant with this JID"));
        } else if (MediaModeration.of(data().get(room), media).enabled()) {
            request.reportFailure(setApproval(room, media, occupant, allowed));
        } else if (allowed) {
            // Moderation is off, so there is no approval to store. Only tell the participant that the moderator asks
            // them to unmute.
            String by = room + "/" + request.sender().nick();
            meetings().send(this, room, target, new AvModerationNotices(room, media).approved(true, by));
        }
    }

    private CompletionStage<Boolean> setApproval(BareJid room, String media, String occupant, boolean allowed) {
        return data().change(room, now -> {
            MediaModeration before = MediaModeration.of(now, media);
            if (before.enabled()) {
                (allowed ? before.with(occupant) : before.without(occupant)).put(now, media);
            }
        });
    }

    private void changed(BareJid room, Map<String, @Nullable Object> before, Map<String, @Nullable Object> after) {
        for (String media : MediaModeration.MEDIA) {
            MediaModeration was = MediaModeration.of(before, media);
            MediaModeration now = MediaModeration.of(after, media);
            if (!was.equals(now) && !after.isEmpty()) {
                notifyChange(new AvModerationNotices(room, media), was, now);
            }
        }
    }

    private void notifyChange(AvModerationNotices notices, MediaModeration was, MediaModeration now) {
        BareJid room = notices.room();
        boolean removed = !now.whitelist().containsAll(was.whitelist());
        if (was.enabled() != now.enabled()) {
            meetings().send(this, room, participant -> true, notices.enabled(now));
        }
        if (now.enabled()) {
            meetings()
                    .send(
                            this,
                            room,
                            participant -> participant.role() == Role.MODERATOR,
                            notices.whitelist(now, removed));
        }
        if (was.enabled() && now.enabled()) {
            meetings()
                    .send(
                            this,
                            room,
                            participant -> participant.role() != Role.MODERATOR
                                    && was.whitelist().contains(room + "/" + participant.nick())
                                            != now.whitelist().contains(room + "/" + participant.nick()),
                            notices.approved(!removed, null));
        }
    }

    /**
     * Sends the moderation state to an occupant who has just joined. It cannot be sent earlier, because clients listen
     * for it only once they have received their self-presence.
     */
    private void sendState(BareJid room, Occupant newcomer) {
        Map<String, @Nullable Object> all = data().get(room);
        for (String media : MediaModeration.MEDIA) {
            MediaModeration now = MediaModeration.of(all, media);
            AvModerationNotices notices = new AvModerationNotices(room, media);
            if (now.enabled()) {
                meetings().send(this, room, newcomer::equals, notices.enabled(now));
                if (newcomer.role() == Role.MODERATOR) {
                    meetings().send(this, room, newcomer::equals, notices.whitelist(now, false));
                }
            }
        }
    }
}

package org.trestle.feature.jitsi.polls;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.feature.jitsi.polls.Poll.Voter;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * Stores the polls of each meeting in creation order. The most recent request (a new poll or a vote) is stored with
 * them, so that every node can forward it to the participants that are connected to that node.
 */
public final class PollService implements JitsiService {
    private static final String TYPE = "polls";
    private static final String LAST = "last";

    /** The maximum length of one message, which all participants receive. */
    private static final int MAX_MESSAGE_CHARS = 4000;

    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData data;

    @Override
    public String label() {
        return "polls";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        data = all.json("polls", (room, before, after) -> {
            if (after.get(LAST) instanceof Map<?, ?> last) {
                all.send(this, room, PollService::isParticipant, JsonMessage.of(Json.of(last)));
            }
        });
        all.rooms().listen(new RoomListener() {
            @Override
            public void onJoined(BareJid room, Occupant occupant, boolean isHere) {
                if (isHere && isParticipant(occupant)) {
                    sendState(room, occupant);
                }
            }
        });
    }

    private static boolean isParticipant(Occupant occupant) {
        return !occupant.nick().equals(JitsiProtocolConstants.FOCUS_NICK);
    }

    private JsonMeetingData data() {
        return Objects.requireNonNull(data);
    }

    private static Map<String, @Nullable Object> polls(Map<String, @Nullable Object> stored) {
        return stored.get(TYPE) instanceof Map<?, ?> all ? Json.of(all) : Json.of();
    }

    private static @Nullable Poll poll(Map<String, @Nullable Object> stored, String id) {
        return polls(stored).get(id) instanceof Map<?, ?> known ? new Poll(Json.of(known)) : null;
    }

    private void sendState(BareJid room, Occupant newcomer) {
        Map<String, @Nullable Object> polls = polls(data().get(room));
        if (!polls.isEmpty()) {
            Objects.requireNonNull(meetings)
                    .send(
                            this,
                            room,
                            newcomer::equals,
                            JsonMessage.of(Json.of(
                                    "type", TYPE, "command", "old-polls", "polls", List.copyOf(polls.values()))));
        }
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        String text = request.element().text();
        boolean fits = request.element().name().equals("json-message") && text.length() <= MAX_MESSAGE_CHARS;
        Map<String, @Nullable Object> payload = fits ? Json.read(text) : null;
        Object id = payload == null ? null : payload.get("pollId");
        if (payload != null && id instanceof String poll && "new-poll".equals(payload.get("command"))) {
            create(request, payload, poll);
        } else if (payload != null && id instanceof String poll && "answer-poll".equals(payload.get("command"))) {
            answer(request, payload, poll);
        } else {
            request.refuse(StanzaError.of(
                    Condition.BAD_REQUEST,
                    "expected a json-message of at most " + MAX_MESSAGE_CHARS
                            + " characters: new-poll or answer-poll"));
        }
    }

    private void create(ParticipantServiceRequest request, Map<String, @Nullable Object> payload, String id) {
        Poll poll = Poll.of(payload, id, voter(request));
        if (poll == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "a poll must have a question and named answers"));
        } else if (poll(data().get(request.room()), id) != null) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "a poll with this ID already exists"));
        } else {
            request.reportFailure(
                    data().chargedTo(request).change(request.room(), now -> put(now, poll, "new-poll", poll.json())));
        }
    }

    private void answer(ParticipantServiceRequest request, Map<String, @Nullable Object> payload, String id) {
        Poll poll = poll(data().get(request.room()), id);
        if (poll == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "there is no such poll"));
        } else if (!(payload.get("answers") instanceof List<?> answers) || !poll.accepts(answers)) {
            request.refuse(StanzaError.of(
                    Condition.BAD_REQUEST, "a vote must contain true or false for each answer of the poll"));
        } else {
            Voter voter = voter(request);
            request.reportFailure(data().chargedTo(request).change(request.room(), now -> {
                Poll current = poll(now, id);
                Poll answered = current == null ? null : current.answered(answers, voter);
                if (answered != null && !answered.equals(current)) {
                    put(
                            now,
                            answered,
                            "answer-poll",
                            Json.of(
                                    "pollId",
                                    id,
                                    "answers",
                                    answers,
                                    "senderId",
                                    voter.id(),
                                    "senderName",
                                    voter.name()));
                }
            }));
        }
    }

    private static void put(
            Map<String, @Nullable Object> stored, Poll poll, String command, Map<String, @Nullable Object> notice) {
        Map<String, @Nullable Object> polls = polls(stored);
        polls.put(String.valueOf(poll.json().get("pollId")), poll.json());
        stored.put(TYPE, polls);
        Map<String, @Nullable Object> last = Json.of("type", TYPE, "command", command);
        last.putAll(notice);
        stored.put(LAST, last);
    }

    private static Voter voter(ParticipantServiceRequest request) {
        return new Voter(request.sender().nick(), JitsiProtocolConstants.displayName(request.sender()));
    }
}

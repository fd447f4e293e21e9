package org.trestle.feature.jitsi.polls;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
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
import org.trestle.feature.jitsi.metadata.RoomMetadataService;
import org.trestle.feature.jitsi.permissions.PermissionsService;
import org.trestle.feature.jitsi.polls.Poll.Voter;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Stores the polls of each meeting in creation order. The most recent request (a new poll or a vote) is stored with
 * them, so that every node can forward it to the participants that are connected to that node.
 *
 * <p>The votes of each participant have a row of their own, so that their number does not limit the polls of a large
 * meeting. The polls that release 1.0.0 and earlier have stored contain their votes.
 *
 * <p>A poll may have 4,000 characters, and all polls 128 KiB. That is Prosody's total, but suits scripts that need more
 * bytes.
 */
public final class PollService implements JitsiService {
    private static final String TYPE = "polls";
    private static final String LAST = "last";
    private static final String ANSWER = "answer-poll";

    /** The maximum length of one message, which all participants receive. */
    private static final int MAX_MESSAGE_CHARS = 4000;

    /** The maximum size of the earlier polls that a newcomer receives. Older ones are omitted. */
    private static final int MAX_STATE_CHARS = 256 << 10;

    private final RoomMetadataService metadata;
    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData ballots;
    private @Nullable JsonMeetingData data;

    public PollService(RoomMetadataService metadata) {
        this.metadata = metadata;
    }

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
        ballots = all.json("votes", (room, before, after) -> {
            Ballot ballot = Ballot.of(after);
            if (ballot != null) {
                Map<String, @Nullable Object> notice = Json.of("type", TYPE, "command", ANSWER);
                notice.putAll(voteNotice(ballot.latestPoll(), ballot.answers(ballot.latestPoll()), ballot.voter()));
                all.send(this, room, PollService::isParticipant, JsonMessage.of(notice));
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

    private JsonMeetingData ballots() {
        return Objects.requireNonNull(ballots);
    }

    private void sendState(BareJid room, Occupant newcomer) {
        Map<String, @Nullable Object> stored = data().get(room);
        List<String> ids = List.copyOf(polls(stored).keySet());
        if (ids.isEmpty()) {
            return;
        }
        List<Ballot> cast = ballots().ofAllParticipants(room).stream()
                .map(Ballot::of)
                .filter(Objects::nonNull)
                .toList();
        Deque<Object> polls = new ArrayDeque<>();
        int chars = 0;
        for (int i = ids.size() - 1; i >= 0; i--) {
            String id = ids.get(i);
            Map<Voter, List<?>> votes = new LinkedHashMap<>();
            cast.forEach(each -> votes.put(each.voter(), each.answers(id)));
            votes.values().removeIf(List::isEmpty);
            Poll poll = Objects.requireNonNull(poll(stored, id)).answered(votes);
            chars += Json.text(poll.json()).length();
            if (chars > MAX_STATE_CHARS) {
                break;
            }
            polls.addFirst(poll.json());
        }
        Objects.requireNonNull(meetings)
                .send(
                        this,
                        room,
                        newcomer::equals,
                        JsonMessage.of(Json.of("type", TYPE, "command", "old-polls", "polls", List.copyOf(polls))));
    }

    @Override
    public OptionalInt rewrittenBytes(BareJid room, Occupant sender, Element request) {
        Map<String, @Nullable Object> payload = payload(request);
        boolean isBallot = payload != null && ANSWER.equals(payload.get("command"));
        return OptionalInt.of((isBallot ? ballots().ofParticipant(sender.nick()) : data()).bytes(room));
    }

    private static @Nullable Map<String, @Nullable Object> payload(Element request) {
        String text = request.text();
        return request.name().equals("json-message") && text.length() <= MAX_MESSAGE_CHARS ? Json.read(text) : null;
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        Map<String, @Nullable Object> payload = payload(request.element());
        Object id = payload == null ? null : payload.get("pollId");
        if (payload != null && id instanceof String poll && "new-poll".equals(payload.get("command"))) {
            create(request, payload, poll);
        } else if (payload != null && id instanceof String poll && ANSWER.equals(payload.get("command"))) {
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
        StanzaError restricted = metadata.checkRestriction(
                request.room(), request.sender(), "pollCreationRestricted", PermissionsService.POLLS);
        if (restricted != null) {
            request.refuse(restricted);
        } else if (poll == null) {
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
            request.reportFailure(ballots()
                    .ofParticipant(request.sender().nick())
                    .chargedTo(request)
                    .change(request.room(), now -> Ballot.addVote(now, voter(request), id, answers)));
        }
    }

    private static Map<String, @Nullable Object> voteNotice(String poll, List<?> answers, Voter voter) {
        return Json.of("pollId", poll, "answers", answers, "senderId", voter.id(), "senderName", voter.name());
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

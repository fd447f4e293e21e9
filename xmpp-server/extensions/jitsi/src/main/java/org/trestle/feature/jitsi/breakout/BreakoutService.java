package org.trestle.feature.jitsi.breakout;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * Stores the list of breakout rooms of each meeting. The list is deleted with the meeting.
 *
 * <p>Unlike in Prosody, the address of a breakout room contains the meeting's name, because every node must find the
 * main room. Only participants receive the address.
 */
public final class BreakoutService implements JitsiService {
    static final String TYPE = "breakout_rooms";
    static final String ACTION = "features/breakout-rooms/";

    private static final int MAX_ROOMS = 100;
    private static final int MAX_NAME_CHARS = 200;

    private final RoomSwitchTracker switches = new RoomSwitchTracker(this);
    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData data;

    @Override
    public String label() {
        return "breakout";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public boolean hasMeetings() {
        return true;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        BreakoutNotifier updates = new BreakoutNotifier(this, all);
        data = all.json("breakout", (main, before, after) -> {
            if (after.isEmpty()) {
                switches.onMeetingEnded(main);
                ended(BreakoutRoomList.of(before));
            } else {
                updates.scheduleUpdate(main);
            }
        });
        all.rooms().listen(updates);
        all.rooms().listen(switches);
        all.rooms().listen(new RoomListener() {
            @Override
            public void onDestroyed(BareJid room) {
                BareJid main = main(room);
                if (main != null && !main.equals(room)) {
                    all.rooms().deleteIfAbandoned(main);
                }
            }
        });
    }

    /**
     * Destroys the breakout rooms of a meeting that has ended. Every node calls this method, but only the first commit
     * for each room has an effect.
     */
    private void ended(BreakoutRoomList roomList) {
        for (BareJid room : roomList.names().keySet()) {
            meetings().rooms().destroyInBackground(room, "The meeting has ended.");
        }
    }

    JitsiServiceContext meetings() {
        return Objects.requireNonNull(meetings);
    }

    private JsonMeetingData data() {
        return Objects.requireNonNull(data);
    }

    /**
     * Returns the main room that a room belongs to, which may be the room itself. Returns null if it is neither a
     * meeting nor a breakout room.
     */
    public @Nullable BareJid main(BareJid room) {
        JitsiInstallation installation = meetings().installation(room);
        if (installation == null || !room.domain().equals(installation.service(label()))) {
            return meetings().installations().ofMeetings(room.domain()) == null ? null : room;
        }
        BareJid companion = BreakoutRoomList.companion(room);
        return companion == null ? null : installation.meeting(companion);
    }

    @Override
    public @Nullable BareJid meeting(BareJid room) {
        return main(room);
    }

    RoomSwitchTracker switches() {
        return switches;
    }

    BreakoutRoomList roomList(BareJid main) {
        return BreakoutRoomList.of(data().get(main));
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        BareJid main = main(request.room());
        String action = String.valueOf(request.element().attribute("type"));
        if (!request.element().name().equals(TYPE) || main == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE));
        } else if (!request.requireModerator()) {
            return;
        } else if (action.equals(ACTION + "add")) {
            add(request, main);
        } else if (action.equals(ACTION + "remove")) {
            BareJid room = room(request, main, "breakoutRoomJid");
            if (room != null) {
                request.reportFailure(data().chargedTo(request)
                        .change(
                                main,
                                stored -> BreakoutRoomList.of(stored)
                                        .without(room)
                                        .put(stored),
                                change -> meetings().rooms().destroy(change, room, "Breakout room removed.", main)));
            }
        } else if (action.equals(ACTION + "rename")) {
            BareJid room = room(request, main, "breakoutRoomJid");
            if (room != null) {
                name(request, main, room, false);
            }
        } else if (action.equals(ACTION + "move-to-room")) {
            move(request, main);
        } else {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "unknown breakout room action: " + action));
        }
    }

    private void add(ParticipantServiceRequest request, BareJid main) {
        if (roomList(main).names().size() >= MAX_ROOMS) {
            request.refuse(StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT, "a meeting may have at most " + MAX_ROOMS + " breakout rooms"));
        } else {
            name(request, main, BreakoutRoomList.room(request.installation().companionRoom(main, label())), true);
        }
    }

    private void name(ParticipantServiceRequest request, BareJid main, BareJid room, boolean adds) {
        String subject = request.element().attribute("subject");
        String name = subject == null ? "" : subject;
        if (name.length() > MAX_NAME_CHARS) {
            request.refuse(StanzaError.of(
                    Condition.NOT_ACCEPTABLE, "the name of a room may have at most " + MAX_NAME_CHARS + " characters"));
        } else {
            request.reportFailure(data().chargedTo(request).change(main, stored -> {
                // Another moderator may have removed this room, or added the last one, since the request was checked.
                BreakoutRoomList list = BreakoutRoomList.of(stored);
                if (adds ? list.names().size() < MAX_ROOMS : list.names().containsKey(room)) {
                    list.with(room, name).put(stored);
                }
            }));
            meetings().rooms().subject(room, name);
        }
    }

    /**
     * Returns the breakout room that the attribute names. If there is none, it replies with an error and returns null.
     */
    private @Nullable BareJid room(ParticipantServiceRequest request, BareJid main, String attribute) {
        Jid named = Jid.parse(String.valueOf(request.element().attribute(attribute)));
        if (named instanceof BareJid room && roomList(main).names().containsKey(room)) {
            return room;
        }
        request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "this meeting has no such breakout room"));
        return null;
    }

    /** Asks the participant's client to move. The server does not move the participant itself. */
    private void move(ParticipantServiceRequest request, BareJid main) {
        boolean toMainRoom = main.toString().equals(request.element().attribute("roomJid"));
        BareJid target = toMainRoom ? main : room(request, main, "roomJid");
        if (target == null) {
            return;
        }
        String participantJid = request.element().attribute("participantJid");
        for (BareJid room : roomList(main).with(main)) {
            for (Occupant each : meetings().rooms().occupants(room)) {
                if (each.jid().toString().equals(participantJid)) {
                    Map<String, @Nullable Object> event =
                            Json.of("type", TYPE, "event", ACTION + "move-to-room", "roomJid", target.toString());
                    meetings().send(this, room, each, JsonMessage.of(event));
                    return;
                }
            }
        }
        request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "the meeting has no participant with this JID"));
    }

    @Override
    public RoomRules inMeetings() {
        return new MainAndBreakoutRoomRules(this);
    }

    @Override
    public RoomRules ownRooms() {
        return new BreakoutRules(this);
    }
}

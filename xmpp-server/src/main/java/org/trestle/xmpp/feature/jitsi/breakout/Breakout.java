package org.trestle.xmpp.feature.jitsi.breakout;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.JitsiService;
import org.trestle.xmpp.feature.jitsi.Json;
import org.trestle.xmpp.feature.jitsi.JsonData;
import org.trestle.xmpp.feature.jitsi.MeetingRequest;
import org.trestle.xmpp.feature.jitsi.Meetings;
import org.trestle.xmpp.feature.jitsi.Setup;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/** Stores the list of breakout rooms of each meeting. The list is deleted with the meeting. */
public final class Breakout implements JitsiService {
    static final String TYPE = "breakout_rooms";
    static final String ACTION = "features/breakout-rooms/";

    private static final int MOST_ROOMS = 100;
    private static final int MOST_CHARS = 200;

    private @Nullable Meetings meetings;
    private @Nullable JsonData data;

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
    public void begin(Meetings all) {
        meetings = all;
        Updates updates = new Updates(this, all);
        data = all.json("breakout", (main, before, after) -> {
            if (after.isEmpty()) {
                ended(Family.of(before));
            } else {
                updates.soon(main);
            }
        });
        all.rooms().listen(updates);
    }

    /** Destroys the breakout rooms of a meeting that has ended. Every node tries, and the first one succeeds. */
    private void ended(Family family) {
        for (BareJid room : family.names().keySet()) {
            meetings()
                    .timers()
                    .after(Duration.ZERO, () -> meetings().rooms().end(room, "The meeting has ended.", null));
        }
    }

    Meetings meetings() {
        return Objects.requireNonNull(meetings);
    }

    private JsonData data() {
        return Objects.requireNonNull(data);
    }

    /**
     * Returns the main room that a room belongs to, which may be the room itself. Returns null if it is neither a
     * meeting nor a breakout room.
     */
    public @Nullable BareJid main(BareJid room) {
        Setup setup = meetings().setup(room);
        if (setup == null || !room.domain().equals(setup.service(label()))) {
            return meetings().setups().ofMeetings(room.domain()) == null ? null : room;
        }
        BareJid beside = Family.beside(room);
        return beside == null ? null : setup.meeting(beside);
    }

    @Override
    public @Nullable BareJid meeting(BareJid room) {
        return main(room);
    }

    Family family(BareJid main) {
        return Family.of(data().get(main));
    }

    @Override
    public void take(MeetingRequest request) {
        BareJid main = main(request.room());
        String action = String.valueOf(request.element().attribute("type"));
        if (!request.element().name().equals(TYPE) || main == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE));
        } else if (!request.isOfModerator()) {
            return;
        } else if (action.equals(ACTION + "add")) {
            add(request, main);
        } else if (action.equals(ACTION + "remove")) {
            BareJid room = room(request, main, "breakoutRoomJid");
            if (room != null) {
                request.awaits(data().by(request)
                        .change(
                                main,
                                kept -> Family.of(kept).without(room).put(kept),
                                change -> meetings().rooms().end(change, room, "Breakout room removed.", main)));
            }
        } else if (action.equals(ACTION + "rename")) {
            BareJid room = room(request, main, "breakoutRoomJid");
            if (room != null) {
                name(request, main, room);
            }
        } else if (action.equals(ACTION + "move-to-room")) {
            move(request, main);
        } else {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "unknown breakout room action: " + action));
        }
    }

    private void add(MeetingRequest request, BareJid main) {
        if (family(main).names().size() >= MOST_ROOMS) {
            request.refuse(StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT, "a meeting may have at most " + MOST_ROOMS + " breakout rooms"));
        } else {
            name(request, main, Family.room(request.setup().beside(main, label())));
        }
    }

    private void name(MeetingRequest request, BareJid main, BareJid room) {
        String subject = request.element().attribute("subject");
        String name = subject == null ? "" : subject;
        if (name.length() > MOST_CHARS) {
            request.refuse(StanzaError.of(
                    Condition.NOT_ACCEPTABLE, "the name of a room may have at most " + MOST_CHARS + " characters"));
        } else {
            request.awaits(data().by(request)
                    .change(main, kept -> Family.of(kept).with(room, name).put(kept)));
            meetings().rooms().subject(room, name);
        }
    }

    /**
     * Returns the breakout room that the attribute names. If there is none, it replies with an error and returns null.
     */
    private @Nullable BareJid room(MeetingRequest request, BareJid main, String attribute) {
        Jid named = Jid.parse(String.valueOf(request.element().attribute(attribute)));
        if (named instanceof BareJid room && family(main).names().containsKey(room)) {
            return room;
        }
        request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "this meeting has no such breakout room"));
        return null;
    }

    /** Asks the participant's client to move. The server does not move the participant itself. */
    private void move(MeetingRequest request, BareJid main) {
        boolean back = main.toString().equals(request.element().attribute("roomJid"));
        BareJid target = back ? main : room(request, main, "roomJid");
        if (target == null) {
            return;
        }
        String whom = request.element().attribute("participantJid");
        for (BareJid room : family(main).with(main)) {
            for (Occupant each : meetings().rooms().in(room)) {
                if (each.jid().toString().equals(whom)) {
                    Map<String, @Nullable Object> told =
                            Json.of("type", TYPE, "event", ACTION + "move-to-room", "roomJid", target.toString());
                    meetings().tell(this, room, each, Json.message(told));
                    return;
                }
            }
        }
        request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "the meeting has no participant with this JID"));
    }

    @Override
    public RoomRules inMeetings() {
        return new FamilyRules(this);
    }

    @Override
    public RoomRules ownRooms() {
        return new BreakoutRules(this);
    }
}

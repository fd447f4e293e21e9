package org.trestle.xmpp.feature.jitsi.breakout;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Jitsi;
import org.trestle.xmpp.feature.jitsi.Json;
import org.trestle.xmpp.feature.jitsi.Meetings;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomListener;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.xml.Element;

/** Sends the participant lists of all breakout rooms to the participants on this node, shortly after a change. */
final class Updates implements RoomListener {
    /** Changes within this time are combined, because all participants tend to move at once. */
    private static final Duration TOGETHER = Duration.ofMillis(300);

    private final Breakout breakout;
    private final Meetings meetings;
    private final Set<BareJid> due = ConcurrentHashMap.newKeySet();

    /**
     * The participants of each room in the last update. Most presence changes, such as muting, do not affect the list.
     */
    private final Map<BareJid, Map<String, @Nullable Object>> told = new ConcurrentHashMap<>();

    Updates(Breakout breakout, Meetings meetings) {
        this.breakout = breakout;
        this.meetings = meetings;
    }

    @Override
    public void came(BareJid room, Occupant who, boolean isHere) {
        moved(room, who);
    }

    @Override
    public void went(BareJid room, Occupant who, boolean isHere) {
        moved(room, who);
    }

    @Override
    public void changed(BareJid room, Occupant who, boolean isHere) {
        Map<String, @Nullable Object> last = told.get(room);
        if (last == null || !participant(who).equals(last.get(room + "/" + who.nick()))) {
            moved(room, who);
        }
    }

    @Override
    public void retitled(BareJid room) {
        if (breakout.family(room).counter() > 0) {
            soon(room);
        }
    }

    @Override
    public void ended(BareJid room) {
        told.remove(room);
    }

    private void moved(BareJid room, Occupant who) {
        BareJid main = isPerson(who) ? breakout.main(room) : null;
        if (main != null && breakout.family(main).counter() > 0) {
            soon(main);
        }
    }

    private static boolean isPerson(Occupant who) {
        return !who.nick().equals(Jitsi.FOCUS_NICK);
    }

    void soon(BareJid main) {
        if (due.add(main)) {
            meetings.timers().after(TOGETHER, () -> {
                due.remove(main);
                tell(main);
            });
        }
    }

    private void tell(BareJid main) {
        Family family = breakout.family(main);
        Map<String, @Nullable Object> rooms = Json.of();
        Map<String, @Nullable Object> meeting = Json.of(
                "isMainRoom", true,
                "id", main.local(),
                "jid", main.toString(),
                "participants", participants(main));
        String subject = meetings.rooms().subjectOf(main);
        if (!subject.isEmpty()) {
            meeting.put("name", subject);
        }
        rooms.put(main.local(), meeting);
        family.names()
                .forEach((room, name) -> rooms.put(
                        room.local(),
                        Json.of(
                                "id", room.local(),
                                "jid", room.toString(),
                                "name", name,
                                "participants", participants(room))));
        Element update = Json.message(Json.of(
                "type",
                Breakout.TYPE,
                "event",
                Breakout.ACTION + "update",
                "roomCounter",
                family.counter(),
                "rooms",
                rooms));
        family.with(main).forEach(room -> meetings.tell(breakout, room, Updates::isPerson, update));
    }

    private Map<String, @Nullable Object> participants(BareJid room) {
        Map<String, @Nullable Object> all = Json.of();
        for (Occupant each : meetings.rooms().in(room)) {
            if (isPerson(each)) {
                all.put(room + "/" + each.nick(), participant(each));
            }
        }
        told.compute(room, (same, before) -> meetings.rooms().exists(room) ? all : null);
        return all;
    }

    private static Map<String, @Nullable Object> participant(Occupant who) {
        return Json.of("jid", who.jid().toString(), "role", who.role().word(), "displayName", Jitsi.name(who));
    }
}

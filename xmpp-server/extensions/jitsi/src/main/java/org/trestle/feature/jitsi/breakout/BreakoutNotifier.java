package org.trestle.feature.jitsi.breakout;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.xml.Element;

/** Sends the participant lists of all breakout rooms to the participants on this node, shortly after a change. */
final class BreakoutNotifier implements RoomListener {
    /** Changes within this time are combined, because all participants tend to move at once. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(300);

    private final BreakoutService breakout;
    private final JitsiServiceContext meetings;
    private final Set<BareJid> due = ConcurrentHashMap.newKeySet();

    /**
     * The participants of each room as of the last update that was sent. It is used to skip updates, because most
     * presence changes, such as muting, do not change the participant list.
     */
    private final Map<BareJid, Map<String, @Nullable Object>> lastSent = new ConcurrentHashMap<>();

    BreakoutNotifier(BreakoutService breakout, JitsiServiceContext meetings) {
        this.breakout = breakout;
        this.meetings = meetings;
    }

    @Override
    public void onJoined(BareJid room, Occupant occupant, boolean isHere) {
        moved(room, occupant);
    }

    @Override
    public void onLeft(BareJid room, Occupant occupant, boolean isHere) {
        moved(room, occupant);
    }

    @Override
    public void onPresenceChanged(BareJid room, Occupant occupant, boolean isHere) {
        Map<String, @Nullable Object> last = lastSent.get(room);
        if (last == null || !participant(occupant).equals(last.get(room + "/" + occupant.nick()))) {
            moved(room, occupant);
        }
    }

    @Override
    public void onSubjectChanged(BareJid room) {
        if (breakout.roomList(room).counter() > 0) {
            scheduleUpdate(room);
        }
    }

    @Override
    public void onDestroyed(BareJid room) {
        lastSent.remove(room);
    }

    private void moved(BareJid room, Occupant occupant) {
        BareJid main = isParticipant(occupant) ? breakout.main(room) : null;
        if (main != null && breakout.roomList(main).counter() > 0) {
            scheduleUpdate(main);
        }
    }

    private static boolean isParticipant(Occupant occupant) {
        return !occupant.nick().equals(JitsiProtocolConstants.FOCUS_NICK);
    }

    void scheduleUpdate(BareJid main) {
        if (due.add(main)) {
            meetings.timers().after(BATCH_DELAY, () -> {
                due.remove(main);
                sendUpdate(main);
            });
        }
    }

    private void sendUpdate(BareJid main) {
        BreakoutRoomList family = breakout.roomList(main);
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
        Element update = JsonMessage.of(Json.of(
                "type",
                BreakoutService.TYPE,
                "event",
                BreakoutService.ACTION + "update",
                "roomCounter",
                family.counter(),
                "rooms",
                rooms));
        family.with(main).forEach(room -> meetings.send(breakout, room, BreakoutNotifier::isParticipant, update));
    }

    private Map<String, @Nullable Object> participants(BareJid room) {
        Map<String, @Nullable Object> all = Json.of();
        for (Occupant each : meetings.rooms().occupants(room)) {
            if (isParticipant(each)) {
                all.put(room + "/" + each.nick(), participant(each));
            }
        }
        lastSent.compute(room, (same, before) -> meetings.rooms().exists(room) ? all : null);
        return all;
    }

    private static Map<String, @Nullable Object> participant(Occupant occupant) {
        return Json.of(
                "jid",
                occupant.jid().toString(),
                "role",
                occupant.role().value(),
                "displayName",
                JitsiProtocolConstants.displayName(occupant));
    }
}

package org.trestle.feature.jitsi.breakout;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * Remembers the participants who have left one room of a meeting with breakout rooms, and have not yet joined the next. They
 * keep their admission and their nickname while their session lasts. Every node derives this from the log, with at most one entry
 * per session and meeting. Thread-safe.
 */
final class RoomSwitchTracker implements RoomListener {
    private final BreakoutService breakout;

    /** The former occupants by main room and nickname. */
    private final Map<BareJid, Map<String, Occupant>> switching = new ConcurrentHashMap<>();

    /** The occupant whose departure is reported next. Only the thread that applies the log uses this field. */
    private @Nullable Occupant kicked;

    RoomSwitchTracker(BreakoutService breakout) {
        this.breakout = breakout;
    }

    boolean isSwitching(BareJid main, Jid user) {
        return switching.getOrDefault(main, Map.of()).values().stream()
                .anyMatch(each -> each.jid().equals(user) && breakout.meetings().isOnline(each));
    }

    boolean isReservedForAnother(BareJid main, String nick, Jid user) {
        Occupant holder = switching.getOrDefault(main, Map.of()).get(nick);
        return holder != null
                && !holder.jid().bare().equals(user.bare())
                && breakout.meetings().isOnline(holder);
    }

    @Override
    public void onJoined(BareJid room, Occupant occupant, boolean isLocal) {
        BareJid main = breakout.main(room);
        if (main != null) {
            forget(main, occupant);
        }
    }

    @Override
    public void onKicked(BareJid room, Occupant occupant, String by, boolean isLocal) {
        kicked = occupant;
    }

    @Override
    public void onLeft(BareJid room, Occupant occupant, boolean isLocal) {
        BareJid main = breakout.main(room);
        if (main != null && breakout.roomList(main).counter() > 0) {
            forget(main, occupant);
            if (!occupant.equals(kicked)) {
                switching
                        .computeIfAbsent(main, first -> new ConcurrentHashMap<>())
                        .put(occupant.nick(), occupant.with(new byte[0]));
            }
        }
        kicked = null;
    }

    /** Removes the entries of this session and of all ended ones. */
    private void forget(BareJid main, Occupant occupant) {
        Map<String, Occupant> known = switching.get(main);
        if (known != null) {
            known.values()
                    .removeIf(each -> each.session().equals(occupant.session())
                            || !breakout.meetings().isOnline(each));
        }
    }

    void onMeetingEnded(BareJid main) {
        switching.remove(main);
    }
}

package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A user who has left a room receives nothing from it, and the history of a room is delivered only when a user joins. */
final class RoomAccessRule extends HistoryRule {
    /** Maps a client and a room to the event that confirmed that the client has left the room. */
    private final Map<List<String>, HistoryEvent> left = new HashMap<>();

    /**
     * Maps a client and a room to the first live message (one not from the room history) that the client received after
     * joining.
     */
    private final Map<List<String>, HistoryEvent> live = new HashMap<>();

    RoomAccessRule() {
        super("only occupants read a room, and its history only when they join");
    }

    private static List<String> occupantKey(HistoryEvent event) {
        return List.of(event.actor(), event.argument(0));
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case BINDS -> {
                left.keySet().removeIf(occupantKey -> occupantKey.get(0).equals(event.actor()));
                live.keySet().removeIf(occupantKey -> occupantKey.get(0).equals(event.actor()));
            }
            case JOINS -> {
                left.remove(occupantKey(event));
                live.remove(occupantKey(event));
            }
            case SEES_LEAVE -> {
                if (event.argument(1).equals(event.actor())) {
                    left.put(occupantKey(event), event);
                }
            }
            case HEARS, READS_UP -> read(event);
            default -> {}
        }
    }

    private void read(HistoryEvent event) {
        HistoryEvent departure = left.get(occupantKey(event));
        HistoryEvent firstLive = live.get(occupantKey(event));
        if (departure != null) {
            reportViolation(event.actor() + " received a message after leaving the room", departure, event);
        } else if (event.type() == HistoryEvent.EventType.HEARS) {
            live.putIfAbsent(occupantKey(event), event);
        } else if (firstLive != null) {
            reportViolation(event.actor() + " received the history again", firstLive, event);
        }
    }
}

package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A user who has left a room receives nothing from it, and the history of a room is delivered only when a user joins. */
final class OnlyOccupantsRead extends Rule {
    /** By client and room: the confirmation that the client has left. */
    private final Map<List<String>, Event> left = new HashMap<>();

    /** By client and room: the first live message since the client joined. */
    private final Map<List<String>, Event> live = new HashMap<>();

    OnlyOccupantsRead() {
        super("only occupants read a room, and its history only when they join");
    }

    private static List<String> seat(Event event) {
        return List.of(event.who(), event.word(0));
    }

    @Override
    void take(Event event) {
        switch (event.what()) {
            case BINDS -> {
                left.keySet().removeIf(seat -> seat.get(0).equals(event.who()));
                live.keySet().removeIf(seat -> seat.get(0).equals(event.who()));
            }
            case JOINS -> {
                left.remove(seat(event));
                live.remove(seat(event));
            }
            case SEES_LEAVE -> {
                if (event.word(1).equals(event.who())) {
                    left.put(seat(event), event);
                }
            }
            case HEARS, READS_UP -> read(event);
            default -> {}
        }
    }

    private void read(Event event) {
        Event departure = left.get(seat(event));
        Event firstLive = live.get(seat(event));
        if (departure != null) {
            broken(event.who() + " received a message after leaving the room", departure, event);
        } else if (event.what() == Event.What.HEARS) {
            live.putIfAbsent(seat(event), event);
        } else if (firstLive != null) {
            broken(event.who() + " received the history again", firstLive, event);
        }
    }
}

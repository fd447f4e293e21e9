package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** All occupants of a room receive the same messages, in the same order and without gaps. */
final class RoomsAgree extends Rule {

    /** The messages that one client has received in one room since it joined. */
    private static final class Presence {
        private final String who;
        private final Set<Long> places = new HashSet<>();
        private final Event first;
        private Event last;

        /** The last position that had been delivered when the client asked to leave, or 0 while it stays. */
        private long owedThrough;

        private Presence(Event first) {
            this.who = first.who();
            this.first = first;
            this.last = first;
        }
    }

    private record Seat(String who, String room) {}

    /** For each room and message position, the first delivery of that message. */
    private final Map<String, TreeMap<Long, Event>> said = new HashMap<>();

    private final Map<Seat, Presence> present = new LinkedHashMap<>();

    RoomsAgree() {
        super("all occupants receive the same room messages, in one order and without gaps");
    }

    private static long place(Event event) {
        return Long.parseLong(event.word(3), Character.MAX_RADIX);
    }

    @Override
    void take(Event event) {
        switch (event.what()) {
            case BINDS -> {
                present.entrySet().removeIf(each -> {
                    boolean left = each.getKey().who().equals(event.who());
                    if (left) {
                        gaps(each.getKey().room(), each.getValue(), false);
                    }
                    return left;
                });
            }
            case LEAVES -> {
                // The client must still receive everything that anybody has received by now.
                Presence presence = present.get(new Seat(event.who(), event.word(0)));
                if (presence != null) {
                    presence.owedThrough = lastPlace(event.word(0));
                }
            }
            case JOINS -> {
                Presence presence = present.remove(new Seat(event.who(), event.word(0)));
                if (presence != null) {
                    gaps(event.word(0), presence, false);
                }
            }
            case HEARS -> hear(event);
            default -> {}
        }
    }

    private long lastPlace(String room) {
        TreeMap<Long, Event> all = said.get(room);
        return all == null ? 0 : all.lastKey();
    }

    private void hear(Event event) {
        String room = event.word(0);
        Event known = said.computeIfAbsent(room, first -> new TreeMap<>()).putIfAbsent(place(event), event);
        if (known != null && !known.words().equals(event.words())) {
            broken(known.who() + " and " + event.who() + " heard different things at one place", known, event);
        }
        Seat seat = new Seat(event.who(), room);
        Presence presence = present.computeIfAbsent(seat, first -> new Presence(event));
        if (presence.places.contains(place(event))) {
            return; // {@link NothingTwice} reports duplicates.
        }
        if (presence.last.line() != event.line() && place(presence.last) > place(event)) {
            broken(event.who() + " heard something of an earlier place later", presence.last, event);
        } else {
            presence.last = event;
        }
        presence.places.add(place(event));
    }

    /**
     * Reports the messages that an occupant missed.
     *
     * @param toTheEnd whether the occupant is still present at the end of the history
     */
    private void gaps(String room, Presence presence, boolean toTheEnd) {
        TreeMap<Long, Event> all = said.getOrDefault(room, new TreeMap<>());
        long end = toTheEnd && presence.owedThrough == 0
                ? all.lastKey()
                : Math.max(presence.owedThrough, place(presence.last));
        all.subMap(place(presence.first), true, end, true).forEach((place, event) -> {
            if (!presence.places.contains(place)) {
                broken(
                        presence.who + " did not hear what " + event.who() + " heard, and was there",
                        event,
                        presence.first,
                        presence.last);
            }
        });
    }

    @Override
    void end() {
        present.forEach((seat, presence) -> gaps(seat.room(), presence, true));
    }
}

package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Checks that all occupants of a room receive the same messages, in the same order and without gaps. The room's archive
 * defines the correct order. The archive is read at the end of the test, so all checks are deferred until then.
 */
final class RoomConsistencyRule extends HistoryRule {

    private static final Pattern LOG_INDEX = Pattern.compile("[0-9a-z]{1,12}");

    /** The messages that one client has received in one room since it joined. */
    private static final class Presence {
        private final String client;
        private final Set<Long> positions = new HashSet<>();
        private final HistoryEvent first;
        private HistoryEvent last;

        /**
         * The position, in the room's message order, of the last message that this client must receive. It is 0 while
         * the client stays in the room. When the client asks to leave, it is set to the position of the newest message
         * that any occupant has received so far.
         */
        private long owedThrough;

        private Presence(HistoryEvent first) {
            this.client = first.actor();
            this.first = first;
            this.last = first;
        }
    }

    private record OccupantKey(String client, String room) {}

    /**
     * The event in which each room message was first delivered to any occupant. The keys are the room and the message's
     * position in the room's order.
     */
    private final Map<String, TreeMap<Long, HistoryEvent>> firstDeliveries = new HashMap<>();

    private final Map<OccupantKey, Presence> present = new LinkedHashMap<>();

    private final List<HistoryEvent> events = new ArrayList<>();

    /**
     * Maps the stanza ID of each archived room message to a number that sorts in archive order. The number is the line
     * of the history file on which an archive query first returned the message.
     */
    private final Map<String, Long> archivePositions = new HashMap<>();

    RoomConsistencyRule() {
        super("all occupants receive the same room messages, in one order and without gaps");
    }

    /**
     * Returns a number that sorts a room message in the room's order, or 0 if the order is unknown. In a room without
     * an archive, the stanza ID is a Raft log index, and that index is used. Otherwise the number reflects the
     * message's position in the archive.
     */
    private long position(HistoryEvent event) {
        String id = event.argument(3);
        if (LOG_INDEX.matcher(id).matches()) {
            return Long.parseLong(id, Character.MAX_RADIX);
        }
        return archivePositions.getOrDefault(id, 0L);
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case BINDS, LEAVES, JOINS, HEARS -> events.add(event);
            case ARCHIVED -> archivePositions.putIfAbsent(event.argument(3), event.line());
            default -> {}
        }
    }

    private void check(HistoryEvent event) {
        switch (event.type()) {
            case BINDS -> {
                present.entrySet().removeIf(each -> {
                    boolean left = each.getKey().client().equals(event.actor());
                    if (left) {
                        checkGaps(each.getKey().room(), each.getValue(), false);
                    }
                    return left;
                });
            }
            case LEAVES -> {
                // The leaving client must still receive every room message that any occupant has received up to this
                // point.
                Presence presence = present.get(new OccupantKey(event.actor(), event.argument(0)));
                if (presence != null) {
                    presence.owedThrough = lastPosition(event.argument(0));
                }
            }
            case JOINS -> {
                Presence presence = present.remove(new OccupantKey(event.actor(), event.argument(0)));
                if (presence != null) {
                    checkGaps(event.argument(0), presence, false);
                }
            }
            case HEARS -> receive(event);
            default -> {}
        }
    }

    private long lastPosition(String room) {
        TreeMap<Long, HistoryEvent> all = firstDeliveries.get(room);
        return all == null ? 0 : all.lastKey();
    }

    private void receive(HistoryEvent event) {
        if (position(event) == 0) {
            reportViolation(event.actor() + " received a room message whose ID is in no archive that was read", event);
            return;
        }
        String room = event.argument(0);
        HistoryEvent known =
                firstDeliveries.computeIfAbsent(room, first -> new TreeMap<>()).putIfAbsent(position(event), event);
        if (known != null && !known.arguments().equals(event.arguments())) {
            reportViolation(
                    known.actor() + " and " + event.actor() + " received different messages at the same position",
                    known,
                    event);
        }
        OccupantKey occupant = new OccupantKey(event.actor(), room);
        Presence presence = present.computeIfAbsent(occupant, first -> new Presence(event));
        if (presence.positions.contains(position(event))) {
            return; // Ignore a duplicate here; NoDuplicatesRule reports it.
        }
        if (presence.last.line() != event.line() && position(presence.last) > position(event)) {
            reportViolation(event.actor() + " received a room message after a later one", presence.last, event);
        } else {
            presence.last = event;
        }
        presence.positions.add(position(event));
    }

    /**
     * Reports the messages that an occupant missed.
     *
     * @param toTheEnd whether the occupant is still present at the end of the history
     */
    private void checkGaps(String room, Presence presence, boolean toTheEnd) {
        TreeMap<Long, HistoryEvent> all = firstDeliveries.getOrDefault(room, new TreeMap<>());
        long end = toTheEnd && presence.owedThrough == 0
                ? all.lastKey()
                : Math.max(presence.owedThrough, position(presence.last));
        all.subMap(position(presence.first), true, end, true).forEach((position, event) -> {
            if (!presence.positions.contains(position)) {
                reportViolation(
                        presence.client + " was in the room but missed a message that " + event.actor() + " received",
                        event,
                        presence.first,
                        presence.last);
            }
        });
    }

    @Override
    void end() {
        events.forEach(this::check);
        present.forEach((occupant, presence) -> checkGaps(occupant.room(), presence, true));
    }
}

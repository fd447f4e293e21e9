package org.trestle.node.diagnostics.reachability;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.trestle.node.console.DurationText;

/**
 * The latest traffic of one kind that a node has seen.
 *
 * @param port the node's port; 0 if the kind has none
 * @param source the sender's address
 * @param detail for relay traffic, the relay's advertised address at that time; for {@link Kind#JOIN_HOST}, the host
 */
record TrafficObservation(Kind kind, int port, String source, String detail, Duration age) {

    enum Kind {
        /** A TCP connection from outside. */
        CONNECTION,
        OUTSIDE_LOGIN,
        INSIDE_LOGIN,
        /** An allocation from outside over UDP. It takes two round trips, so its source cannot be forged. */
        TURN_UDP,
        TURN_TCP,
        /** A packet from an outside peer at a relay port. */
        RELAY_RANGE,
        /** A UDP request that was challenged, but not followed by an allocation. Its source may be forged. */
        UNFINISHED_REQUEST,
        /** A request for the join page whose Host header is not a published name. */
        JOIN_HOST
    }

    List<String> row() {
        return List.of(kind.name(), Integer.toString(port), source, detail, Long.toString(age.toMillis()));
    }

    /** Decodes a row. The result is empty for a row of another type. */
    static Optional<TrafficObservation> of(List<String> row) {
        return Stream.of(Kind.values())
                .filter(kind -> kind.name().equals(row.get(0)))
                .findFirst()
                .map(kind -> new TrafficObservation(
                        kind,
                        Integer.parseInt(row.get(1)),
                        row.get(2),
                        row.get(3),
                        Duration.ofMillis(Long.parseLong(row.get(4)))));
    }

    /** Returns the source and the age, as the end of a sentence. */
    String origin() {
        return "from " + source + ", " + DurationText.format(age) + " ago";
    }
}

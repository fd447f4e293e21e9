package org.trestle.feature.reachability;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.trestle.runtime.console.DurationText;

/**
 * The latest traffic of one kind that a node or an edge has seen.
 *
 * @param port the node's port; 0 if the kind has none
 * @param source the sender's address
 * @param detail for relay traffic, the relay's advertised address at that time; for {@link Kind#JOIN_HOST}, the host
 */
public record ExternalTrafficObservation(Kind kind, int port, String source, String detail, Duration age) {

    public enum Kind {
        /** A TCP connection from outside. */
        CONNECTION,
        OUTSIDE_LOGIN,
        INSIDE_LOGIN,
        /**
         * A TURN allocation over UDP from outside the firewall. An allocation takes two round trips, so its source
         * address cannot be forged.
         */
        TURN_UDP,
        TURN_TCP,
        /** A packet from a peer outside the firewall to a port in the TURN relay's port range. */
        RELAY_RANGE,
        /**
         * A TURN request over UDP that received an authentication challenge, but was not followed by an allocation. Its
         * source address may be forged.
         */
        UNFINISHED_REQUEST,
        /**
         * A request with a wrong Host header for the web page for joining calls. The header is not one of the page's
         * public names.
         */
        JOIN_HOST
    }

    List<String> row() {
        return List.of(kind.name(), Integer.toString(port), source, detail, Long.toString(age.toMillis()));
    }

    /**
     * Decodes an observation from a row of an RPC reply. Returns an empty result if the row does not start with a known
     * {@link Kind}.
     */
    static Optional<ExternalTrafficObservation> of(List<String> row) {
        return Stream.of(Kind.values())
                .filter(kind -> kind.name().equals(row.get(0)))
                .findFirst()
                .map(kind -> new ExternalTrafficObservation(
                        kind,
                        Integer.parseInt(row.get(1)),
                        row.get(2),
                        row.get(3),
                        Duration.ofMillis(Long.parseLong(row.get(4)))));
    }

    /** Describes a lack of evidence. It does not claim that there was no such traffic, because a restart discards the record. */
    public static String noneOnRecord(String traffic, Duration lifetime) {
        return "no " + traffic + " is on record (a node keeps it for " + DurationText.format(lifetime)
                + ", or until its restart)";
    }

    /** Returns a phrase for messages, such as "from 192.0.2.1, 45 s ago". */
    public String origin() {
        return "from " + source + ", " + DurationText.format(age) + " ago";
    }
}

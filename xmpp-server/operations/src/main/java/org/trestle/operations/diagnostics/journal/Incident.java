package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.operations.diagnostics.journal.Timeline.Event;

/**
 * A period in which the cluster lacked a member or a leader, or in which calls ended.
 *
 * @param duration how long it lasted, or has lasted so far; null if it ended at an unknown time with a node's removal
 * @param cause the event that explains it
 * @param outage how long no node served
 * @param leaderless how long there was no leader
 * @param nodes the names of the nodes that stopped serving or were drained
 * @param events the other events, the oldest first
 */
record Incident(
        Instant from,
        @Nullable Duration duration,
        boolean ongoing,
        Event cause,
        Effect effect,
        Duration outage,
        Duration leaderless,
        List<String> nodes,
        List<Event> events) {
    List<EndedCalls> endedCalls() {
        return Stream.concat(Stream.of(cause), events.stream())
                .flatMap(event -> Stream.ofNullable(event.ended()))
                .toList();
    }

    /** The worst that users have experienced. The identifiers appear in JSON. */
    enum Effect {
        /** This node does not serve, and cannot know whether others do. */
        NO_QUORUM,
        /** No node served for some time. */
        OUTAGE,
        /** The cluster removed participants from their calls. */
        CALLS_ENDED,
        /** The clients of some nodes had to connect to others. */
        FAILOVER,
        /** Only the leader changed. */
        NONE;

        String id() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}

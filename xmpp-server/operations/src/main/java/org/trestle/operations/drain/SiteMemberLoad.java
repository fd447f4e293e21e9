package org.trestle.operations.drain;

import java.util.List;
import java.util.stream.Stream;

/**
 * What one node reports about itself for the drain of a site.
 *
 * @param accepts whether it accepts clients
 * @param relays whether its TURN relay is running and is not about to stop
 * @param handingOver whether a call bridge or a session's replica is still moving to another node
 * @param unmoved describes the call bridges that its drain has failed to move; empty if there are none
 */
record SiteMemberLoad(
        boolean draining,
        boolean accepts,
        boolean relays,
        int sessions,
        int maxSessions,
        int components,
        int allocations,
        boolean handingOver,
        String unmoved) {
    List<String> row() {
        return Stream.of(
                        draining, accepts, relays, sessions, maxSessions, components, allocations, handingOver, unmoved)
                .map(String::valueOf)
                .toList();
    }

    static SiteMemberLoad of(List<String> row) {
        return new SiteMemberLoad(
                Boolean.parseBoolean(row.get(0)),
                Boolean.parseBoolean(row.get(1)),
                Boolean.parseBoolean(row.get(2)),
                Integer.parseInt(row.get(3)),
                Integer.parseInt(row.get(4)),
                Integer.parseInt(row.get(5)),
                Integer.parseInt(row.get(6)),
                Boolean.parseBoolean(row.get(7)),
                row.size() > 8 ? row.get(8) : "");
    }
}

package org.trestle.xmpp.endpoint;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Runs the periodic checks of the endpoints of one event loop. An idle endpoint is parked until its next deadline or its next
 * activity, and costs nothing meanwhile. Confined to that event loop.
 */
final class EndpointChecks {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Set<Endpoint> active = new HashSet<>();

    /** The parked endpoints, by the second of their deadline. */
    private final NavigableMap<Long, Set<Endpoint>> parked = new TreeMap<>();

    private volatile Map<Endpoint, Backlog> backlogs = Map.of();

    void add(Endpoint endpoint) {
        active.add(endpoint);
    }

    void remove(Endpoint endpoint) {
        endpoint.wake();
        active.remove(endpoint);
    }

    /** @param includesParked whether to check the idle endpoints too */
    void run(long now, boolean includesParked) {
        long dueSecond = includesParked ? Long.MAX_VALUE : Math.floorDiv(now, SECOND_NANOS);
        while (!parked.isEmpty() && parked.firstKey() <= dueSecond) {
            parked.pollFirstEntry().getValue().forEach(Endpoint::wake);
        }
        Map<Endpoint, Backlog> found = new HashMap<>();
        for (Endpoint endpoint : List.copyOf(active)) {
            endpoint.tick();
            Backlog backlog = endpoint.memory().sampleBacklog(now);
            if (backlog != null) {
                found.put(endpoint, backlog);
            }
            long idleNanos = endpoint.nanosUntilNextCheck(now);
            if (idleNanos > SECOND_NANOS && active.remove(endpoint)) {
                park(endpoint, Math.floorDiv(now + idleNanos, SECOND_NANOS));
            }
        }
        backlogs = found;
    }

    /** Returns the backlogs that the latest run has found. An endpoint with a backlog is never parked. Thread-safe. */
    Map<Endpoint, Backlog> backlogs() {
        return backlogs;
    }

    private void park(Endpoint endpoint, long second) {
        parked.computeIfAbsent(second, first -> new HashSet<>()).add(endpoint);
        endpoint.park(() -> {
            Set<Endpoint> others = parked.get(second);
            if (others != null) {
                others.remove(endpoint);
            }
            active.add(endpoint);
        });
    }
}

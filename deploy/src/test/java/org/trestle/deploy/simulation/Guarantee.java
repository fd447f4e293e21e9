package org.trestle.deploy.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryVerdict;
import org.trestle.deploy.simulation.workload.Workload;

/** Checks a history with the rules of the fault tests. */
final class Guarantee {
    private Guarantee() {}

    static List<String> violations(List<HistoryEvent> events) {
        return HistoryVerdict.of(withoutExceptions(events)).violations();
    }

    /** Removes the events that the exceptions on the failover page allow. */
    private static List<HistoryEvent> withoutExceptions(List<HistoryEvent> events) {
        Set<String> arrived = new HashSet<>();
        Map<String, Long> sentAt = new HashMap<>();
        Map<String, Long> reconnectedAt = new HashMap<>();
        List<HistoryEvent> kept = new ArrayList<>();
        for (HistoryEvent event : events) {
            switch (event.type()) {
                case SENDS -> sentAt.put(event.argument(1), event.line());
                case RESUMES, LOSES -> reconnectedAt.put(event.actor(), event.line());
                case GETS, GETS_LATE -> {
                    String number = event.argument(1);
                    // A resent private message is processed again, and a component gets unconfirmed stanzas again.
                    String reconnected = number.startsWith(Workload.PRIVATE)
                            ? event.argument(0)
                            : event.actor().equals(Workload.BRIDGE) ? event.actor() : "";
                    if (!arrived.add(number) && reconnectedAt.getOrDefault(reconnected, 0L) > sentAt.get(number)) {
                        continue;
                    }
                }
                default -> {}
            }
            kept.add(event);
        }
        return kept;
    }

    static boolean lacksDeliveries(List<HistoryEvent> events) {
        Set<String> missing = new HashSet<>();
        events.stream()
                .filter(event -> event.type() == EventType.ACKED)
                .forEach(event -> missing.add(event.argument(1)));
        for (HistoryEvent event : events) {
            switch (event.type()) {
                case GETS, GETS_LATE, RETURNED -> missing.remove(event.argument(1));
                case HEARS -> missing.remove(event.argument(2));
                default -> {}
            }
        }
        return !missing.isEmpty();
    }
}

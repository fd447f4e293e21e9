package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Detects double failures, in which a second node fails before the cluster has fully recovered from the first failure.
 *
 * <p>Double failures are the only exception to the delivery guarantee. A session on a failed node can lose messages,
 * because the other failed node may have held the session's replica or messages for it. The guarantee still applies to
 * sessions on the surviving node. The nodes of one site count as one failure, and a witness counts as none.
 */
final class DoubleNodeFailureDetector {
    /**
     * A section of the test's event history that lies between two reports of a fully healthy cluster ({@code whole}
     * events).
     */
    private static final class Period {
        private final long firstLine;
        private long lastLine = Long.MAX_VALUE;
        private final Set<String> failed = new HashSet<>();

        /** For each client, the nodes that hosted its session during this period. */
        private final Map<String, Set<String>> visited = new HashMap<>();

        private Period(long firstLine) {
            this.firstLine = firstLine;
        }

        private void visits(String client, String node) {
            visited.computeIfAbsent(client, first -> new HashSet<>()).add(node);
        }
    }

    private final List<Period> periods = new ArrayList<>(List.of(new Period(0)));
    private final Map<String, String> locations = new HashMap<>();
    private final Map<String, String> sites = new HashMap<>();
    private final Set<String> witnesses = new HashSet<>();

    void accept(HistoryEvent event) {
        Period current = periods.getLast();
        switch (event.type()) {
            case LOCATED -> {
                sites.put(event.node(), event.argument(0));
                if (event.arguments().size() > 1) {
                    witnesses.add(event.node());
                }
            }
            case FAILS -> {
                if (!witnesses.contains(event.node())) {
                    current.failed.add(event.node());
                }
            }
            case BINDS, RESUMES -> {
                locations.put(event.actor(), event.node());
                current.visits(event.actor(), event.node());
            }
            case BEGINS -> {
                if (current.failed.isEmpty()) {
                    current.visited.clear();
                    locations.forEach(current::visits);
                }
            }
            case WHOLE -> {
                current.lastLine = event.line();
                Period next = new Period(event.line());
                locations.forEach(next::visits);
                periods.add(next);
            }
            default -> {}
        }
    }

    /**
     * Returns whether {@code event} occurred during a double failure that includes {@code node}. Call it only after all
     * events have been read.
     */
    boolean involves(HistoryEvent event, String node) {
        Period period = period(event);
        return period.failed.contains(node) && period.failed.stream().anyMatch(other -> !shareSite(node, other));
    }

    private boolean shareSite(String one, String other) {
        return one.equals(other) || (sites.containsKey(one) && sites.get(one).equals(sites.get(other)));
    }

    /**
     * Returns whether {@code event} occurred during a double failure in which one of the failed nodes hosted the
     * client's session. Call it only after all events have been read.
     */
    boolean affects(HistoryEvent event, String client) {
        return period(event).visited.getOrDefault(client, Set.of()).stream().anyMatch(node -> involves(event, node));
    }

    private Period period(HistoryEvent event) {
        return periods.stream()
                .filter(each -> each.firstLine <= event.line() && event.line() < each.lastLine)
                .findFirst()
                .orElseThrow();
    }
}

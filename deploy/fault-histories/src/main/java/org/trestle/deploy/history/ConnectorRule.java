package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that a component behind a connector receives exactly the stanzas that its peer has sent, in their order, and that
 * its connection never breaks. No fault excuses a violation.
 */
final class ConnectorRule extends HistoryRule {
    /** The stanzas in flight in the order of sending, by sender and receiver and then by label. */
    private final Map<List<String>, Map<String, HistoryEvent>> inFlight = new HashMap<>();

    ConnectorRule() {
        super("a component behind a connector stays connected, and gets every stanza once and in order");
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case COMPONENT_SENDS -> inFlight(event.actor(), event.argument(0)).put(event.argument(1), event);
            case COMPONENT_GETS -> arrive(event);
            case COMPONENT_LOSES -> reportViolation(event.actor() + " lost its connection", event);
            default -> {}
        }
    }

    private Map<String, HistoryEvent> inFlight(String sender, String receiver) {
        return inFlight.computeIfAbsent(List.of(sender, receiver), pair -> new LinkedHashMap<>());
    }

    private void arrive(HistoryEvent event) {
        Map<String, HistoryEvent> expected = inFlight(event.argument(0), event.actor());
        String label = event.argument(1);
        if (!expected.containsKey(label)) {
            reportViolation(event.actor() + " got " + label + ", which is repeated, late or was never sent", event);
            return;
        }
        var sent = expected.values().iterator();
        for (HistoryEvent next = sent.next(); !next.argument(1).equals(label); next = sent.next()) {
            reportViolation(event.actor() + " got " + label + " without the earlier " + next.argument(1), next, event);
            sent.remove();
        }
        sent.remove();
    }

    @Override
    void end() {
        inFlight.values().stream()
                .flatMap(stanzas -> stanzas.values().stream())
                .forEach(sent -> reportViolation(sent.argument(0) + " never got " + sent.argument(1), sent));
    }
}

package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;

/** Checks that each node returns every accepted PEP item and upload unchanged. */
final class StoredContentRule extends HistoryRule {
    private final Map<String, HistoryEvent> stored = new HashMap<>();

    StoredContentRule() {
        super("every node returns each accepted PEP item and upload unchanged");
    }

    @Override
    void accept(HistoryEvent event) {
        if (event.type() == HistoryEvent.EventType.STORED) {
            stored.put(event.argument(0), event);
        } else if (event.type() == HistoryEvent.EventType.FINDS) {
            HistoryEvent origin = stored.get(event.argument(0));
            if (origin != null && !origin.argument(1).equals(event.argument(1))) {
                reportViolation(event.argument(0) + " is missing or changed on " + event.node(), origin, event);
            }
        }
    }
}

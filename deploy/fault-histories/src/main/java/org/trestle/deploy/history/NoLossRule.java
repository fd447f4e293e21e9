package org.trestle.deploy.history;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Checks that every message that the server has acknowledged is delivered or returned with an error. The only exception
 * is a direct message to a session that was affected by {@linkplain DoubleNodeFailureDetector the failure of two nodes}.
 */
final class NoLossRule extends HistoryRule {
    private final DoubleNodeFailureDetector failures;
    private final Map<MessageKey, HistoryEvent> acknowledged = new LinkedHashMap<>();
    private final Set<MessageKey> arrived = new HashSet<>();

    NoLossRule(DoubleNodeFailureDetector failures) {
        super("an acknowledged message is delivered or returned");
        this.failures = failures;
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case ACKED -> {
                if (!arrived.contains(MessageKey.of(event))) {
                    acknowledged.put(MessageKey.of(event), event);
                }
            }
            case GETS, GETS_LATE, HEARS, READS_UP, RETURNED -> {
                arrived.add(MessageKey.of(event));
                acknowledged.remove(MessageKey.of(event));
            }
            default -> {}
        }
    }

    @Override
    void end() {
        acknowledged.forEach((message, event) -> {
            if (failures.affects(event, message.to())) {
                reportExemption(message + " was acknowledged, and never arrived", event);
            } else {
                reportViolation(message + " was acknowledged, and never arrived", event);
            }
        });
    }
}

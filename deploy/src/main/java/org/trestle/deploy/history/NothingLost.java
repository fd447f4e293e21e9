package org.trestle.deploy.history;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * A message that the server has acknowledged is delivered or returned with an error. The only exception is a direct message to a session
 * that was affected by {@linkplain DoubleFailures a double failure}.
 */
final class NothingLost extends Rule {
    private final DoubleFailures failures;
    private final Map<Letter, Event> acknowledged = new LinkedHashMap<>();
    private final Set<Letter> arrived = new HashSet<>();
    private int excused;

    NothingLost(DoubleFailures failures) {
        super("an acknowledged message is delivered or returned");
        this.failures = failures;
    }

    @Override
    void take(Event event) {
        switch (event.what()) {
            case ACKED -> {
                if (!arrived.contains(Letter.of(event))) {
                    acknowledged.put(Letter.of(event), event);
                }
            }
            case GETS, GETS_LATE, HEARS, READS_UP, RETURNED -> {
                arrived.add(Letter.of(event));
                acknowledged.remove(Letter.of(event));
            }
            default -> {}
        }
    }

    @Override
    void end() {
        acknowledged.forEach((letter, event) -> {
            if (failures.affects(event, letter.to())) {
                excused++;
            } else {
                broken(letter + " was acknowledged, and never arrived", event);
            }
        });
    }

    /** The number of messages that were lost in a double failure. */
    int excused() {
        return excused;
    }
}

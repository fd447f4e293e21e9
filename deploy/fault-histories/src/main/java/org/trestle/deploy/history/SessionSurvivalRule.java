package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that a resumable session survives every fault and maintenance operation, and that rooms do not report its user
 * as having left. The only exception is a session on a node that failed in a {@linkplain DoubleNodeFailureDetector double
 * failure}. Clients that share a JID are not checked, because they replace each other's sessions.
 */
final class SessionSurvivalRule extends HistoryRule {
    /** A lost session: the event in which it was last bound or resumed, and the new login that replaced it. */
    private record Loss(HistoryEvent lastSeen, HistoryEvent login) {}

    private final DoubleNodeFailureDetector failures;
    private final Map<String, HistoryEvent> lastSeen = new HashMap<>();
    private final List<Loss> losses = new ArrayList<>();
    private final List<HistoryEvent> departures = new ArrayList<>();

    /**
     * For each client, the number of times that it is expected to leave a room: once for each request to leave, and
     * once for each session that it lost in a double failure.
     */
    private final Map<String, Integer> expectedDepartures = new HashMap<>();

    SessionSurvivalRule(DoubleNodeFailureDetector failures) {
        super("resumable sessions survive, and rooms see no involuntary departure");
        this.failures = failures;
    }

    @Override
    void accept(HistoryEvent event) {
        if (event.actor().contains(".")) {
            return;
        }
        switch (event.type()) {
            case BINDS -> {
                HistoryEvent before = lastSeen.put(event.actor(), event);
                if (before != null) {
                    losses.add(new Loss(before, event));
                }
            }
            case RESUMES -> lastSeen.put(event.actor(), event);
            case LEAVES -> expectedDepartures.merge(event.actor(), 1, Integer::sum);
            case SEES_LEAVE -> departures.add(event);
            default -> {}
        }
    }

    @Override
    void end() {
        for (Loss loss : losses) {
            if (failures.involves(loss.login, loss.lastSeen.node())) {
                reportExemption(loss.login.actor() + " had to log in again", loss.lastSeen, loss.login);
                expectedDepartures.merge(loss.login.actor(), 1, Integer::sum);
            } else {
                reportViolation(loss.login.actor() + " had to log in again", loss.lastSeen, loss.login);
            }
        }
        Map<List<String>, Integer> seen = new HashMap<>();
        for (HistoryEvent departure : departures) {
            String occupant = departure.argument(1);
            if (seen.merge(List.of(departure.actor(), occupant), 1, Integer::sum)
                    > expectedDepartures.getOrDefault(occupant, 0)) {
                reportViolation(departure.actor() + " saw " + occupant + " leave the room", departure);
            }
        }
    }
}

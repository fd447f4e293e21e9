package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.trestle.deploy.history.HistoryEvent.EventType;

/** Statistics on how each kind of fault affected the users. */
final class FaultStatistics {

    /** The statistics of one kind of fault. */
    private static final class Kind {
        private final List<Long> silences = new ArrayList<>();
        private final List<Long> recoveries = new ArrayList<>();
        private long sent;
        private long acknowledged;
        private long arrived;
        private long returned;
        private long newLogins;
        private long resumed;
    }

    private final Map<String, Kind> kinds = new LinkedHashMap<>();
    /**
     * Maps each message to the kind of fault during which it was sent. The message is counted there even if it is
     * acknowledged or delivered later.
     */
    private final Map<MessageKey, Kind> sentDuring = new HashMap<>();

    private final Kind beforeFaults = new Kind();
    private final Set<String> loggedIn = new HashSet<>();
    private Kind current = beforeFaults;
    /**
     * For each user, the time at which it last received anything from a node. It is used to compute {@link #silence},
     * the longest time for which a user received nothing during the current fault.
     */
    private final Map<String, Long> answered = new HashMap<>();

    private long silence;
    private long ended;

    void accept(HistoryEvent event) {
        if (hasOwnJid(event) && HistoryRule.isAnswer(event.type())) {
            Long before = answered.put(event.actor(), event.micros());
            silence = Math.max(silence, before == null ? 0 : event.micros() - before);
        }
        switch (event.type()) {
            case BEGINS -> {
                current = kinds.computeIfAbsent(event.argument(0), first -> new Kind());
                silence = 0;
            }
            case ENDS -> ended = event.micros();
            case WHOLE -> {
                if (ended > 0) {
                    current.silences.add(silence);
                    current.recoveries.add(event.micros() - ended);
                    ended = 0;
                }
            }
            case SENDS -> {
                sentDuring.put(MessageKey.of(event), current);
                current.sent++;
            }
            case ACKED -> origin(event).acknowledged++;
            case GETS, GETS_LATE, HEARS -> origin(event).arrived++;
            case RETURNED -> origin(event).returned++;
            case BINDS -> current.newLogins += hasOwnJid(event) && !loggedIn.add(event.actor()) ? 1 : 0;
            case RESUMES -> current.resumed++;
            default -> {}
        }
    }

    private Kind origin(HistoryEvent event) {
        return sentDuring.getOrDefault(MessageKey.of(event), beforeFaults);
    }

    /**
     * Returns whether the event's actor is the only client with its JID. Clients that share a JID have a dot in their
     * names.
     */
    private static boolean hasOwnJid(HistoryEvent event) {
        return event.type() != EventType.BEGINS && event.actor().indexOf('.') < 0;
    }

    private static String spread(List<Long> micros) {
        List<Long> sorted = micros.stream().sorted().toList();
        return sorted.isEmpty()
                ? "|"
                : String.format(
                        Locale.ROOT, "%d ms | %d ms", sorted.get(sorted.size() / 2) / 1000, sorted.getLast() / 1000);
    }

    String table() {
        StringBuilder text = new StringBuilder("| fault | times | longest silence, median | worst"
                + " | recovery, median | worst | sent | acknowledged | delivered | returned | sessions resumed | new logins |\n"
                + "|---|---|---|---|---|---|---|---|---|---|---|---|\n");
        kinds.forEach((name, kind) -> text.append(String.format(
                Locale.ROOT,
                "| %s | %d | %s | %s | %,d | %,d | %,d | %d | %d | %d |%n",
                name,
                kind.silences.size(),
                spread(kind.silences),
                spread(kind.recoveries),
                kind.sent,
                kind.acknowledged,
                kind.arrived,
                kind.returned,
                kind.resumed,
                kind.newLogins)));
        return text.toString();
    }
}

package org.trestle.operations.sessions;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.operations.sessions.UserLogFiles.Line;
import org.trestle.xmpp.stream.UserEventListener.Kind;

/**
 * Collects the lines of a search, the latest first, and combines equal ones that follow each other closely. Errors may alternate with other
 * errors. No summary spans a line of another kind, so the order of logins, joins and departures stays visible.
 */
final class RepeatedLines {
    private static final Duration MAX_GAP = Duration.ofMinutes(5);

    /** Each deleted or full hour has a line of its own. */
    private static final Duration MAX_OMISSION_GAP = Duration.ofHours(1);

    private static final Set<String> ERRORS =
            Set.of(Kind.BRIDGE_ERROR.label(), Kind.REFUSED_LOGIN.label(), UserLogFiles.OMITTED);

    /** @param since the time of the earliest of the {@code count} lines */
    record Summary(Line latest, int count, Instant since) {
        String text() {
            return count == 1 ? latest.text() : latest.text() + " (" + count + " times since " + since + ")";
        }
    }

    private final int limit;
    private final List<Summary> summaries = new ArrayList<>();

    /** The positions of the summaries that an earlier line may join. */
    private final Map<List<String>, Integer> open = new HashMap<>();

    RepeatedLines(int limit) {
        this.limit = limit;
    }

    boolean isFull() {
        return summaries.size() >= limit;
    }

    void add(Line line) {
        if (isFull()) {
            return;
        }
        List<String> content = List.of(line.user(), line.kind(), line.text());
        boolean isError = ERRORS.contains(line.kind());
        Integer position = open.get(content);
        if (position != null && (isError || position == summaries.size() - 1)) {
            Summary later = summaries.get(position);
            Duration gap = line.kind().equals(UserLogFiles.OMITTED) ? MAX_OMISSION_GAP : MAX_GAP;
            if (!line.at().plus(gap).isBefore(later.since)) {
                summaries.set(position, new Summary(later.latest, later.count + 1, line.at()));
                return;
            }
        }
        if (!isError) {
            open.clear();
        }
        open.put(content, summaries.size());
        summaries.add(new Summary(line, 1, line.at()));
    }

    List<Summary> summaries() {
        return summaries;
    }
}

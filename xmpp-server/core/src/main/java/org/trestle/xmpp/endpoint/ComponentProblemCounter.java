package org.trestle.xmpp.endpoint;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.trestle.base.text.Plurals;
import org.trestle.xmpp.stream.UserEventListener.Kind;

/**
 * Summarizes the slow answers, backlogs and returned stanzas of one component for the user log. The first problem is reported at the next
 * tick, and further ones once a minute. A component without problems never takes the lock on the path of a stanza. Thread-safe.
 */
final class ComponentProblemCounter {
    /** Users notice a delay of this length. */
    static final Duration SLOW = Duration.ofSeconds(1);

    private static final int TICKS_BETWEEN_REPORTS = 60;

    private final Object lock = new Object();
    private final Map<String, Long> returned = new TreeMap<>();
    private long slowAnswers;
    private long slowestMillis;
    private long unanswered;
    private long untracked;
    private Backlog backlog = Backlog.NONE;
    private int ticksUntilReport;

    void onSlowAnswer(long millis) {
        synchronized (lock) {
            slowAnswers++;
            slowestMillis = Math.max(slowestMillis, millis);
        }
    }

    void onUnanswered() {
        synchronized (lock) {
            unanswered++;
        }
    }

    void onBacklog(Backlog present) {
        synchronized (lock) {
            backlog = backlog.max(present);
        }
    }

    void onReturned(String cause) {
        synchronized (lock) {
            returned.merge(cause, 1L, Long::sum);
        }
    }

    void onUntracked(long messages) {
        synchronized (lock) {
            untracked += messages;
        }
    }

    /** Reports the problems unless the last report was within a minute. Called about once a second. */
    void tick(BiConsumer<Kind, String> log) {
        synchronized (lock) {
            if (ticksUntilReport == 0 || --ticksUntilReport == 0) {
                report(log);
            }
        }
    }

    /** Reports the problems since the last report. */
    void report(BiConsumer<Kind, String> log) {
        synchronized (lock) {
            List<String> delays = new ArrayList<>();
            if (slowAnswers > 0) {
                delays.add(Plurals.count(slowAnswers, "IQ") + " took more than " + SLOW.toSeconds() + " s, the slowest "
                        + slowestMillis + " ms");
            }
            if (unanswered > 0) {
                delays.add(Plurals.count(unanswered, "IQ") + " got no answer");
            }
            if (backlog.stanzas() > 0) {
                delays.add("its backlog reached " + backlog.describe());
            }
            if (delays.isEmpty() && returned.isEmpty() && untracked == 0) {
                return;
            }
            if (!delays.isEmpty()) {
                log.accept(Kind.SLOW, "within the last minute, " + String.join("; ", delays));
            }
            if (!returned.isEmpty()) {
                log.accept(
                        Kind.BRIDGE_ERROR,
                        returned.entrySet().stream()
                                .map(each -> each.getKey() + ": " + each.getValue())
                                .collect(Collectors.joining(
                                        ", ",
                                        "within the last minute, stanzas for it went back to their senders (",
                                        ")")));
            }
            if (untracked > 0) {
                log.accept(
                        Kind.UNTRACKED,
                        "its connection has failed, and " + Plurals.count(untracked, "earlier message")
                                + " that it may not have read could not be returned, because there were too many");
            }
            returned.clear();
            slowAnswers = 0;
            slowestMillis = 0;
            unanswered = 0;
            untracked = 0;
            backlog = Backlog.NONE;
            ticksUntilReport = TICKS_BETWEEN_REPORTS;
        }
    }
}

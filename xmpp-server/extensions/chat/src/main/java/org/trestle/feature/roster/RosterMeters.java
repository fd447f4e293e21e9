package org.trestle.feature.roster;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** Counts roster changes, pushes and refusals. */
final class RosterMeters {

    /** The roster limits that can cause a change to be refused. */
    enum Limit {
        ITEMS,
        REQUESTS,
        GROUPS,
        NAME,
        BYTES,
        REQUEST
    }

    private final Map<Limit, Counter> refused = new EnumMap<>(Limit.class);
    private final Counter changes;
    private final Counter conflicts;
    private final Counter failures;
    private final Counter pushes;
    private final Counter unreadable;

    RosterMeters(MeterRegistry registry) {
        for (Limit limit : Limit.values()) {
            refused.put(
                    limit,
                    registry.counter(
                            "xmpp.roster.refused", "limit", limit.name().toLowerCase(Locale.ROOT)));
        }
        changes = registry.counter("xmpp.roster.changes");
        conflicts = registry.counter("xmpp.roster.conflicts");
        failures = registry.counter("xmpp.roster.failures");
        pushes = registry.counter("xmpp.roster.pushes");
        unreadable = registry.counter("xmpp.roster.unreadable");
    }

    void refused(Limit limit) {
        Counter counter = refused.get(limit);
        if (counter != null) {
            counter.increment();
        }
    }

    /** Counts a roster change that was submitted to the Raft leader. */
    void change() {
        changes.increment();
    }

    /** Counts a retry after a concurrent change to one of the rosters. */
    void conflict() {
        conflicts.increment();
    }

    /** Counts a change that timed out or lost every retry to concurrent changes. */
    void failure() {
        failures.increment();
    }

    void push() {
        pushes.increment();
    }

    /** Counts a row that this version cannot decode. The row is left unchanged. */
    void unreadable() {
        unreadable.increment();
    }
}

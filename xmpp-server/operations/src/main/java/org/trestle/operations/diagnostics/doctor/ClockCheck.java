package org.trestle.operations.diagnostics.doctor;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.query.ClusterQuery;

/**
 * Checks that the clocks of the nodes agree, because each node decides by its own clock when credentials and
 * certificates expire.
 */
public final class ClockCheck {
    private static final String SUBJECT = "doctor.clock";
    private static final Duration MAX_OFFSET = Duration.ofSeconds(5);

    /**
     * The clock offset above which a wrong clock is reported as a possible cause of media failures. With a larger
     * offset, the TURN relay test can fail, because its credentials are valid for only one minute longer than this.
     */
    private static final Duration HARMFUL_OFFSET = Duration.ofMinutes(4);

    private final String self;
    private final ClusterQuery query;
    private final Supplier<Instant> clock;

    /** @param self the name of this node */
    public ClockCheck(String self, ClusterQuery query, Supplier<Instant> clock) {
        this.self = self;
        this.query = query;
        this.clock = clock;
        query.register(SUBJECT, () -> List.of(List.of(clock.get().toString())));
    }

    /** Returns a finding for each node whose clock is off. */
    public CompletionStage<Map<String, DiagnosticFinding>> check() {
        Instant asked = clock.get();
        return query.query(SUBJECT).thenApply(answers -> {
            Instant answered = clock.get();
            Map<String, Duration> ahead = new LinkedHashMap<>();
            answers.rows().forEach((node, rows) -> {
                Instant there = Instant.parse(rows.get(0).get(0));
                // The other node read its clock between the times "asked" and "answered" on this node. Report an offset
                // only if its reading lies outside that interval by more than MAX_OFFSET.
                if (there.isBefore(asked.minus(MAX_OFFSET))) {
                    ahead.put(node, Duration.between(asked, there));
                } else if (there.isAfter(answered.plus(MAX_OFFSET))) {
                    ahead.put(node, Duration.between(answered, there));
                }
            });
            return findings(ahead, answers.rows().size() - 1);
        });
    }

    private Map<String, DiagnosticFinding> findings(Map<String, Duration> ahead, int others) {
        long behind = ahead.values().stream().filter(Duration::isNegative).count();
        boolean isOwn = others > 1 && ahead.size() == others && (behind == 0 || behind == others);
        if (isOwn) {
            Duration off = ahead.values().iterator().next().negated();
            return Map.of(self, finding("this node", off, "the clocks of all other nodes"));
        }
        Map<String, DiagnosticFinding> found = new LinkedHashMap<>();
        ahead.forEach((node, off) -> found.put(node, finding(node, off, "the clock of this node")));
        return found;
    }

    private static DiagnosticFinding finding(String node, Duration off, String others) {
        return new DiagnosticFinding(
                Layer.MACHINE,
                Set.of(),
                "the clock of " + node + " is " + DurationText.format(off.abs())
                        + (off.isNegative() ? " behind " : " ahead of ") + others
                        + ": TURN credentials expire at the wrong time there",
                "synchronize all nodes with the same time servers (\"timedatectl\" shows whether a "
                        + "clock is synchronized)",
                off.abs().compareTo(HARMFUL_OFFSET) < 0 ? Set.of() : Set.of(HealthCheckCategory.MEDIA));
    }
}

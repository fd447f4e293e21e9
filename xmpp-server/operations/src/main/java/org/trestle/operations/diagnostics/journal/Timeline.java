package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Groups journal entries by Raft term. Each term is listed with the reason why it ended and the other events that
 * occurred during it.
 */
final class Timeline {
    /**
     * The maximum time between a leader going down and the end of its term for the two to be reported as one event. It
     * includes a margin for clock differences between the nodes.
     */
    private static final Duration SAME_EVENT_WINDOW = Duration.ofSeconds(5);

    private final List<LeaderElectionJournalEntry> terms;
    private final List<NodeUptimeJournalEntry> runs;
    private final List<BridgeFailoverJournalEntry> moves;

    /**
     * One Raft term with its events.
     *
     * @param to the last time at which its leader was known to lead; null for the current term
     * @param reason why the term ended; null for the current term, or if the reason is unknown
     * @param gap how long there was no leader afterwards; null for the current term, or if it is unknown
     */
    record TermSummary(
            LeaderElectionJournalEntry term,
            @Nullable Instant to,
            @Nullable StepDownOrOutageReason reason,
            @Nullable Duration gap,
            List<Event> events) {}

    /**
     * An event other than an election.
     *
     * @param type {@code node-lost}, {@code node-back}, {@code node-new}, {@code bridge-moved} or {@code bridge-lost}
     * @param about the name of a node, or the JID of a call bridge
     * @param from the node to which a call bridge was connected
     * @param to the node to which it is connected now
     * @param outage how long the call bridge or the node was absent
     */
    record Event(
            Instant at,
            String type,
            String about,
            @Nullable StepDownOrOutageReason reason,
            @Nullable String from,
            @Nullable String to,
            @Nullable Duration outage) {}

    /** @param entries ordered from oldest to newest */
    Timeline(List<JournalEntry> entries) {
        terms = of(LeaderElectionJournalEntry.class, entries).toList();
        runs = mergeEpochs(of(NodeUptimeJournalEntry.class, entries)
                .sorted(Comparator.comparing(NodeUptimeJournalEntry::epoch))
                .toList());
        moves = of(BridgeFailoverJournalEntry.class, entries).toList();
    }

    /**
     * Merges a node's consecutive epochs (periods of service) if no downtime was recorded between them. Such epochs
     * occur when a node is briefly unreachable but is never declared lost. {@code all} must be ordered by epoch number.
     */
    private static List<NodeUptimeJournalEntry> mergeEpochs(List<NodeUptimeJournalEntry> all) {
        Map<String, NodeUptimeJournalEntry> last = new HashMap<>();
        List<NodeUptimeJournalEntry> mergeEpochs = new ArrayList<>();
        for (NodeUptimeJournalEntry run : all) {
            NodeUptimeJournalEntry before = last.get(run.node());
            Instant from = run.from();
            boolean continued = before != null
                    && from != null
                    && (before.to() == null || before.to().isAfter(from));
            if (before != null && continued) {
                mergeEpochs.remove(before);
                run = new NodeUptimeJournalEntry(
                        run.node(), run.name(), run.epoch(), before.from(), run.to(), run.reason());
            }
            last.put(run.node(), run);
            mergeEpochs.add(run);
        }
        return mergeEpochs;
    }

    private static <T extends JournalEntry> Stream<T> of(Class<T> kind, List<JournalEntry> entries) {
        return entries.stream().filter(kind::isInstance).map(kind::cast);
    }

    /**
     * Returns summaries of at most {@code max} Raft terms, the latest first. Terms that ended before {@code since} are
     * omitted.
     */
    List<TermSummary> summaries(Instant since, int max) {
        List<Event> events = events();
        List<TermSummary> summaries = new ArrayList<>();
        for (int i = terms.size() - 1; i >= 0 && summaries.size() < max; i--) {
            LeaderElectionJournalEntry term = terms.get(i);
            LeaderElectionJournalEntry next = i + 1 < terms.size() ? terms.get(i + 1) : null;
            if (next != null && next.at().isBefore(since)) {
                break;
            }
            Instant from = i == 0 ? Instant.MIN : term.at();
            Instant until = next == null ? Instant.MAX : next.at();
            summaries.add(summary(
                    term,
                    next,
                    events.stream()
                            .filter(event -> !event.at().isBefore(from)
                                    && event.at().isBefore(until)
                                    && !event.at().isBefore(since))
                            .toList()));
        }
        return summaries;
    }

    private TermSummary summary(
            LeaderElectionJournalEntry term, @Nullable LeaderElectionJournalEntry next, List<Event> events) {
        if (next == null) {
            return new TermSummary(term, null, null, null, events);
        }
        Duration gap = next.gap();
        NodeUptimeJournalEntry run =
                last(term, gap == null ? next.at() : next.at().minus(gap), gap == null);
        Instant to = gap != null ? next.at().minus(gap) : run != null ? run.to() : null;
        if (gap == null && to != null) {
            gap = Duration.between(to, next.at());
        }
        StepDownOrOutageReason reason = run != null && run.reason() != null
                ? StepDownOrOutageReason.of(run.reason())
                : next.stepDownReason() != null
                        ? next.stepDownReason()
                        : next.gap() == null ? null : StepDownOrOutageReason.LATE;
        // If the term ended because its leader went down, do not also list that as one of the term's events.
        String name = term.name();
        Instant lost = run == null ? null : run.to();
        return new TermSummary(
                term,
                to,
                reason,
                gap,
                events.stream()
                        .filter(event ->
                                !event.at().equals(lost) || !event.about().equals(name))
                        .toList());
    }

    /**
     * Finds out whether a term ended because its leader went down. If so, returns the journal entry for the leader's
     * period of service; otherwise returns null.
     *
     * @param any true if no node observed when the term ended. The leader may then have gone down at any time between
     *     the start of the term and {@code end}.
     */
    private @Nullable NodeUptimeJournalEntry last(LeaderElectionJournalEntry term, Instant end, boolean any) {
        NodeUptimeJournalEntry last = null;
        for (NodeUptimeJournalEntry run : runs) {
            Instant to = run.to();
            if (to == null || !run.node().equals(term.leader())) {
                continue;
            }
            boolean fits = any
                    ? !to.isBefore(term.at()) && !to.isAfter(end)
                    : Duration.between(to, end).abs().compareTo(SAME_EVENT_WINDOW) <= 0;
            last = fits ? run : last;
        }
        return last;
    }

    /** Returns the events, the oldest first. */
    private List<Event> events() {
        List<Event> events = new ArrayList<>();
        for (NodeUptimeJournalEntry run : runs) {
            NodeUptimeJournalEntry before = runs.stream()
                    .filter(other -> other.node().equals(run.node()) && other.epoch() < run.epoch())
                    .reduce((earlier, later) -> later)
                    .orElse(null);
            Instant from = run.from();
            Instant to = run.to();
            if (from != null) {
                Instant gone = before == null ? null : before.to();
                events.add(new Event(
                        from,
                        before == null ? "node-new" : "node-back",
                        run.name(),
                        null,
                        null,
                        null,
                        gone == null || gone.isAfter(from) ? null : Duration.between(gone, from)));
            }
            if (to != null && run.reason() != null) {
                events.add(new Event(
                        to, "node-lost", run.name(), StepDownOrOutageReason.of(run.reason()), null, null, null));
            }
        }
        for (BridgeFailoverJournalEntry move : moves) {
            if (move.to() != null || moves.stream().noneMatch(other -> other.follows(move))) {
                events.add(new Event(
                        move.at(),
                        move.to() == null ? "bridge-lost" : "bridge-moved",
                        move.jid(),
                        null,
                        move.from(),
                        move.to(),
                        move.outage()));
            }
        }
        events.sort(Comparator.comparing(Event::at));
        return events;
    }
}

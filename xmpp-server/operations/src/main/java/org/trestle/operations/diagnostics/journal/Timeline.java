package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeDownReason;

/**
 * Groups journal entries by Raft term. Each term is listed with the reason why it ended and the other events that
 * occurred during it.
 */
final class Timeline {
    /**
     * The maximum time between a leader going down and the end of its term for the two to be reported as one event. It
     * includes a margin for clock differences between the nodes.
     */
    static final Duration SAME_EVENT_WINDOW = Duration.ofSeconds(5);

    /** How much too early a node that was killed may record its own end. */
    private static final Duration END_UNCERTAINTY = Journal.MARK_INTERVAL.plus(SAME_EVENT_WINDOW);

    private final List<LeaderElectionJournalEntry> terms;
    private final List<NodeUptimeJournalEntry> runs;
    private final List<BridgeFailoverJournalEntry> moves;
    private final List<EndedCalls> endedCalls;
    private final List<NodeDrainJournalEntry> drains;
    private final List<Absence> absences;

    /**
     * A period in which a node did not serve.
     *
     * @param to {@link Instant#MAX} if the node has not returned
     */
    record Absence(String node, String name, NodeDownReason reason, Instant from, Instant to) {
        /** Returns whether the node was absent at that time, or had only just returned. */
        boolean covers(Instant at) {
            return !from.isAfter(at) && to.isAfter(at.minus(SAME_EVENT_WINDOW));
        }
    }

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
     * An event in the cluster.
     *
     * @param type {@code node-lost}, {@code node-back}, {@code node-new}, {@code node-drained}, {@code bridge-moved},
     *     {@code bridge-lost}, {@code bridge-spare-lost} or {@code calls-ended}; in an {@link Incident}, also {@code leader-lost} and {@code leader-elected}
     * @param about the name of a node, or the JID of a call bridge
     * @param from the node to which a call bridge was connected
     * @param to the node to which it is connected now
     * @param outage how long the call bridge or the node was absent
     * @param ended null unless the type is {@code calls-ended}
     */
    record Event(
            Instant at,
            String type,
            String about,
            @Nullable StepDownOrOutageReason reason,
            @Nullable String from,
            @Nullable String to,
            @Nullable Duration outage,
            @Nullable EndedCalls ended) {
        Event(
                Instant at,
                String type,
                String about,
                @Nullable StepDownOrOutageReason reason,
                @Nullable String from,
                @Nullable String to,
                @Nullable Duration outage) {
            this(at, type, about, reason, from, to, outage, null);
        }

        boolean isAboutBridge() {
            return ended != null || type.startsWith("bridge-");
        }
    }

    /** @param entries ordered from oldest to newest */
    Timeline(List<JournalEntry> entries) {
        terms = of(LeaderElectionJournalEntry.class, entries).toList();
        runs = mergeEpochs(of(NodeUptimeJournalEntry.class, entries)
                .sorted(Comparator.comparingLong(NodeUptimeJournalEntry::epoch))
                .toList());
        moves = withoutEndedLosses(of(BridgeFailoverJournalEntry.class, entries).toList());
        endedCalls = sumOverNodes(of(EndedCallsJournalEntry.class, entries).toList());
        drains = of(NodeDrainJournalEntry.class, entries).toList();
        absences = absences(runs);
    }

    /** The entry for a call bridge's return describes the loss before it too. */
    private static List<BridgeFailoverJournalEntry> withoutEndedLosses(List<BridgeFailoverJournalEntry> all) {
        Set<String> returned = all.stream()
                .filter(move -> move.to() != null)
                .map(move -> move.jid() + " " + move.lostConnection())
                .collect(Collectors.toSet());
        return all.stream()
                .filter(move -> move.to() != null || !returned.contains(move.jid() + " " + move.lostConnection()))
                .toList();
    }

    private static List<EndedCalls> sumOverNodes(List<EndedCallsJournalEntry> entries) {
        List<EndedCalls> sums = new ArrayList<>();
        Map<List<String>, Integer> latest = new HashMap<>();
        for (EndedCallsJournalEntry entry : entries) {
            List<String> key = List.of(entry.ended().bridge(), entry.ended().cause());
            Integer position = latest.get(key);
            if (position != null
                    && sums.get(position).at().plus(SAME_EVENT_WINDOW).isAfter(entry.at())) {
                sums.set(position, sums.get(position).plus(entry.ended()));
            } else {
                latest.put(key, sums.size());
                sums.add(entry.ended());
            }
        }
        return sums;
    }

    /** Returns the call bridges' lost connections, the oldest first. */
    List<BridgeFailoverJournalEntry> moves() {
        return moves;
    }

    /** Returns the ended calls, the oldest first. */
    List<EndedCalls> endedCalls() {
        return endedCalls;
    }

    private static List<Absence> absences(List<NodeUptimeJournalEntry> runs) {
        Map<String, Instant> returns = new HashMap<>();
        List<Absence> found = new ArrayList<>();
        for (int i = runs.size() - 1; i >= 0; i--) {
            NodeUptimeJournalEntry run = runs.get(i);
            if (run.to() != null && run.reason() != null) {
                Instant back = returns.getOrDefault(run.node(), Instant.MAX);
                found.add(new Absence(
                        run.node(), run.name(), run.reason(), run.to(), back.isBefore(run.to()) ? run.to() : back));
            }
            returns.put(run.node(), run.at());
        }
        found.sort(Comparator.comparing(Absence::from).thenComparing(Absence::name));
        return found;
    }

    /** Returns the absences of all nodes, the oldest first. */
    List<Absence> absences() {
        return absences;
    }

    /** Returns whether a node is recorded as serving just after that time. */
    boolean isServedAfter(Instant at) {
        return runs.stream()
                .anyMatch(run ->
                        !run.at().isAfter(at) && (run.to() == null || run.to().isAfter(at)));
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
        Instant observed = next.gap() == null ? null : next.at().minus(next.gap());
        Absence absence = leaderAbsence(term, observed == null ? next.at() : observed);
        Instant to = end(term, next, observed, absence);
        Duration gap = to == null ? null : Duration.between(to, next.at());
        StepDownOrOutageReason reason = absence != null
                ? StepDownOrOutageReason.of(absence.reason())
                : next.stepDownReason() != null
                        ? next.stepDownReason()
                        : next.gap() == null ? null : presumedReason(term, next);
        // If the term ended because its leader went down, do not also list that as one of the term's events.
        String name = term.name();
        Instant lost = absence == null ? null : absence.from();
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

    /** A leader that never served in its term has lost its quorum again, and any other was too slow. */
    private StepDownOrOutageReason presumedReason(LeaderElectionJournalEntry term, LeaderElectionJournalEntry next) {
        boolean neverServed = absences.stream()
                .anyMatch(each -> each.node().equals(term.leader())
                        && each.from().isBefore(term.at())
                        && each.to().isAfter(next.at()));
        return neverServed ? StepDownOrOutageReason.CUT_OFF : StepDownOrOutageReason.LATE;
    }

    /** Returns the absence of the leader that ended its term, which was over by {@code end}; null if it kept serving. */
    private @Nullable Absence leaderAbsence(LeaderElectionJournalEntry term, Instant end) {
        return absences.stream()
                .filter(each -> each.node().equals(term.leader())
                        && !each.from().isBefore(term.at())
                        && !each.from().isAfter(end.plus(SAME_EVENT_WINDOW))
                        && each.to().isAfter(end))
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns when a term ended, or null if that is unknown.
     *
     * @param observed the last contact with the leader's process, which may have outlived its quorum or have restarted
     *     since; null if all nodes have restarted
     */
    private @Nullable Instant end(
            LeaderElectionJournalEntry term,
            LeaderElectionJournalEntry next,
            @Nullable Instant observed,
            @Nullable Absence ofLeader) {
        Instant end = observed == null ? next.at() : observed;
        List<Absence> waiting = absences.stream()
                .filter(each -> each.from().isBefore(next.at()) && each.to().isAfter(next.at()))
                .toList();
        if (observed == null
                || (ofLeader != null
                        && waiting.stream().anyMatch(each -> each.node().equals(next.leader())))) {
            // Even the next leader had stopped serving, so the term was over when the last node did.
            end = waiting.stream()
                    .map(Absence::from)
                    .filter(term.at()::isBefore)
                    .filter(end::isAfter)
                    .max(Comparator.naturalOrder())
                    .orElse(end);
        }
        if (ofLeader != null && ofLeader.from().plus(END_UNCERTAINTY).isBefore(end)) {
            return ofLeader.from();
        }
        return observed == null && end.equals(next.at()) ? null : end;
    }

    /** Returns at most {@code max} elections, the latest first, with the same times without a leader as the summaries. */
    List<LeaderElectionJournalEntry> elections(int max) {
        List<LeaderElectionJournalEntry> elections = new ArrayList<>();
        for (int i = terms.size() - 1; i >= 0 && elections.size() < max; i--) {
            LeaderElectionJournalEntry term = terms.get(i);
            Duration gap = i == 0 || term.gap() == null
                    ? term.gap()
                    : summary(terms.get(i - 1), term, List.of()).gap();
            elections.add(new LeaderElectionJournalEntry(
                    term.term(), term.leader(), term.name(), term.at(), term.before(), gap, term.stepDownReason()));
        }
        return elections;
    }

    /** The cluster records a bridge's loss only when it has declared the node lost, so the outage starts with the node's. */
    private @Nullable Duration outage(BridgeFailoverJournalEntry move) {
        Duration recorded = move.outage();
        if (recorded == null) {
            return null;
        }
        return absences.stream()
                .filter(each ->
                        each.name().equals(move.from()) && each.covers(move.at().minus(recorded)))
                .map(each -> Duration.between(each.from(), move.at()))
                .min(Comparator.naturalOrder())
                .orElse(recorded);
    }

    /** Returns the events, the oldest first. */
    List<Event> events() {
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
            String type = move.to() == null
                    ? "bridge-lost"
                    : move.isOfSpareConnection() ? "bridge-spare-lost" : "bridge-moved";
            events.add(new Event(move.at(), type, move.jid(), null, move.from(), move.to(), outage(move)));
        }
        endedCalls.forEach(
                each -> events.add(new Event(each.at(), "calls-ended", each.bridge(), null, null, null, null, each)));
        drains.forEach(each -> events.add(new Event(each.at(), "node-drained", each.name(), null, null, null, null)));
        events.sort(Comparator.comparing(Event::at));
        return events;
    }
}

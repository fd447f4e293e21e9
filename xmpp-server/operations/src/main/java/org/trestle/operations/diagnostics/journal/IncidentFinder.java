package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.operations.diagnostics.journal.Incident.Effect;
import org.trestle.operations.diagnostics.journal.Timeline.Absence;
import org.trestle.operations.diagnostics.journal.Timeline.Event;
import org.trestle.operations.diagnostics.journal.Timeline.TermSummary;

/** Combines the absences of nodes, the times without a leader and the ends of calls into incidents. Those that overlap form one incident. */
final class IncidentFinder {
    /** After an election, the nodes serve again or are declared lost within this time. */
    private static final Duration MAX_RECOVERY_TIME = Duration.ofMinutes(1);

    /** A loss of a connection that is older than this has not caused the end of a call. */
    private static final Duration MAX_BRIDGE_ABSENCE = Duration.ofHours(1);

    private final Timeline timeline;
    private final Present present;
    private final List<Period> leaderless = new ArrayList<>();
    private final List<Period> outages = new ArrayList<>();
    private final List<Period> absent = new ArrayList<>();
    private final List<Period> callEnds = new ArrayList<>();
    private final List<Event> drains = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();

    /** The times at which nodes went down that never returned, and are no longer members. */
    private final List<Instant> departures = new ArrayList<>();

    /**
     * The cluster as this node sees it now.
     *
     * @param members the IDs of the members
     * @param serving whether this node serves
     */
    record Present(Instant now, Set<String> members, boolean serving) {}

    /** A period that has not ended lasts until {@link Instant#MAX}. */
    private record Period(Instant from, Instant to) {
        boolean contains(Instant at) {
            return !at.isBefore(from) && !at.isAfter(to);
        }
    }

    /** @param lease how long the nodes keep serving without a leader */
    IncidentFinder(Timeline timeline, Present present, Duration lease) {
        this.timeline = timeline;
        this.present = present;
        List<TermSummary> terms = effectiveTerms();
        for (int i = terms.size() - 1; i > 0; i--) {
            addElection(terms.get(i), terms.get(i - 1).term(), lease);
        }
        timeline.absences().forEach(this::addAbsence);
        for (Event event : timeline.events()) {
            if (event.isAboutBridge()) {
                events.add(event);
            } else if (event.type().equals("node-drained")) {
                drains.add(event);
            }
        }
        timeline.endedCalls().forEach(ended -> callEnds.add(new Period(startOf(ended), ended.at())));
        events.sort(Comparator.comparing(Event::at));
    }

    /**
     * Returns the terms, the latest first, without those in which service never resumed. A node that fails at every start,
     * as with a full disk, may cast a vote each time, which would divide one outage into many short ones.
     */
    private List<TermSummary> effectiveTerms() {
        List<TermSummary> effective = new ArrayList<>();
        Instant end = Instant.MAX;
        for (TermSummary summary : timeline.summaries(Instant.MIN, Integer.MAX_VALUE)) {
            LeaderElectionJournalEntry term = summary.term();
            boolean leaderWasAbsent = timeline.absences().stream()
                    .anyMatch(each -> each.node().equals(term.leader())
                            && new Period(each.from(), each.to()).contains(term.at()));
            if (!leaderWasAbsent || firstReturnAfter(term.at()).isBefore(end)) {
                effective.add(summary);
            }
            end = term.at();
        }
        return effective;
    }

    /** Returns when the bridge lost its connection, if its calls have ended during that absence or just after it. */
    private Instant startOf(EndedCalls ended) {
        return timeline.moves().stream()
                .filter(move -> move.jid().equals(ended.bridge())
                        && (move.to() == null
                                || move.at().plus(MAX_RECOVERY_TIME).isAfter(ended.at())))
                .flatMap(move -> Stream.ofNullable(move.disconnectedAt()))
                .filter(new Period(ended.at().minus(MAX_BRIDGE_ABSENCE), ended.at())::contains)
                .max(Comparator.naturalOrder())
                .orElse(ended.at());
    }

    private void addElection(TermSummary ended, LeaderElectionJournalEntry next, Duration lease) {
        events.add(new Event(next.at(), "leader-elected", next.name(), null, null, null, null));
        Instant from = ended.to();
        if (from == null) {
            return;
        }
        leaderless.add(new Period(from, next.at()));
        events.add(new Event(from, "leader-lost", ended.term().name(), ended.reason(), null, null, null));
        if (Duration.between(from, next.at()).compareTo(lease) > 0) {
            Instant served = firstReturnAfter(from.plus(lease));
            boolean isRecovery = new Period(next.at(), next.at().plus(MAX_RECOVERY_TIME)).contains(served);
            outages.add(new Period(from, isRecovery ? served : next.at()));
        }
    }

    private Instant firstReturnAfter(Instant at) {
        return timeline.absences().stream()
                .map(Absence::to)
                .filter(at::isBefore)
                .min(Comparator.naturalOrder())
                .orElse(Instant.MAX);
    }

    private void addAbsence(Absence absence) {
        Instant from = start(absence);
        boolean hasReturned = !absence.to().equals(Instant.MAX);
        events.add(new Event(
                from, "node-lost", absence.name(), StepDownOrOutageReason.of(absence.reason()), null, null, null));
        if (hasReturned) {
            events.add(new Event(
                    absence.to(), "node-back", absence.name(), null, null, null, Duration.between(from, absence.to())));
        }
        if (hasReturned || present.members().contains(absence.node())) {
            absent.add(new Period(from, absence.to()));
        } else {
            absent.add(new Period(from, from));
            departures.add(from);
        }
        // Nodes that pause together, as on one hypervisor, may continue without an election.
        if (hasReturned
                && !timeline.isServedAfter(from)
                && timeline.absences().stream()
                        .filter(each -> each.covers(from))
                        .map(Absence::node)
                        .toList()
                        .containsAll(present.members())) {
            outages.add(new Period(from, firstReturnAfter(from)));
        }
    }

    /** A node that does not return from an outage is declared lost only afterwards, but has not served since its start. */
    private Instant start(Absence absence) {
        for (Period outage : outages) {
            if (absence.reason() == NodeDownReason.SILENT
                    && new Period(outage.from(), outage.to().plus(MAX_RECOVERY_TIME)).contains(absence.from())
                    && timeline.absences().stream()
                            .noneMatch(each -> each.node().equals(absence.node())
                                    && new Period(outage.from(), absence.from()).contains(each.to()))) {
                return outage.from();
            }
        }
        return absence.from();
    }

    /** Returns at most {@code max} incidents that had not ended by {@code since}, the latest first. */
    List<Incident> incidents(Instant since, int max) {
        List<Period> periods = merge(
                Stream.of(leaderless, outages, absent, callEnds).flatMap(List::stream), Timeline.SAME_EVENT_WINDOW);
        Collections.reverse(periods);
        return periods.stream()
                .filter(period -> !period.to().isBefore(since))
                .limit(max)
                .map(this::incident)
                .toList();
    }

    private Incident incident(Period period) {
        List<Event> own = events.stream()
                .filter(event -> belongsTo(event, period))
                .collect(Collectors.toCollection(ArrayList::new));
        List<Event> losses =
                own.stream().filter(event -> event.type().equals("node-lost")).toList();
        // A drain first transfers the leadership, which can take a while.
        Period ofDrains = new Period(
                period.from().minus(losses.isEmpty() ? MAX_RECOVERY_TIME : Timeline.SAME_EVENT_WINDOW), period.to());
        List<Event> drained =
                drains.stream().filter(drain -> ofDrains.contains(drain.at())).toList();
        own.addAll(drained);
        own.sort(Comparator.comparing(Event::at));
        // A lost quorum is the consequence of the other losses, if there are any.
        Event cause = losses.stream()
                .min(Comparator.comparing(loss -> loss.reason() == StepDownOrOutageReason.CUT_OFF))
                .orElse(own.getFirst());
        List<String> nodes = Stream.concat(losses.stream(), drained.stream())
                .map(Event::about)
                .distinct()
                .toList();
        boolean hasEndedCalls = own.stream().anyMatch(event -> event.ended() != null);
        own.remove(cause);
        own.removeIf(event ->
                event.type().equals("leader-lost") && (event.reason() == null || nodes.contains(event.about())));
        boolean ongoing = period.to().equals(Instant.MAX);
        Duration outage = total(outages, period);
        Effect effect = nodes.isEmpty() ? Effect.NONE : Effect.FAILOVER;
        if (ongoing && !present.serving()) {
            effect = Effect.NO_QUORUM;
        } else if (!outage.isZero()) {
            effect = Effect.OUTAGE;
        } else if (hasEndedCalls) {
            effect = Effect.CALLS_ENDED;
        }
        Duration duration = !ongoing && departures.stream().anyMatch(period::contains)
                ? null
                : Duration.between(period.from(), ongoing ? present.now() : period.to());
        return new Incident(
                period.from(), duration, ongoing, cause, effect, outage, total(leaderless, period), nodes, own);
    }

    /** A call bridge's return belongs to the incident that disconnected it, even if that has ended. */
    private static boolean belongsTo(Event event, Period period) {
        Instant start = event.outage() == null ? event.at() : event.at().minus(event.outage());
        return !start.isBefore(period.from())
                && !start.minus(Timeline.SAME_EVENT_WINDOW).isAfter(period.to());
    }

    private static Duration total(List<Period> periods, Period within) {
        return merge(periods.stream().filter(each -> within.contains(each.from())), Duration.ZERO).stream()
                .map(each -> Duration.between(each.from(), each.to()))
                .reduce(Duration.ZERO, Duration::plus);
    }

    /** Joins the periods that overlap or are at most {@code distance} apart, and returns them with the oldest first. */
    private static List<Period> merge(Stream<Period> periods, Duration distance) {
        List<Period> merged = new ArrayList<>();
        for (Period next : periods.sorted(Comparator.comparing(Period::from)).toList()) {
            Period last = merged.isEmpty() ? null : merged.getLast();
            if (last == null || next.from().minus(distance).isAfter(last.to())) {
                merged.add(next);
            } else if (next.to().isAfter(last.to())) {
                merged.set(merged.size() - 1, new Period(last.from(), next.to()));
            }
        }
        return merged;
    }
}

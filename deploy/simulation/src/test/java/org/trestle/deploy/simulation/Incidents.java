package org.trestle.deploy.simulation;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.Faults.Kind;
import org.trestle.deploy.simulation.Faults.Outage;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.workload.Workload;

/** Answers what has happened to the nodes and sessions of one run. */
final class Incidents {
    /** How long the cluster may take to replicate a session again after an outage or a move, as the manual promises. */
    static final long REPLICATION_MICROS = 1_000_000;

    private final List<HistoryEvent> events;
    private final SimCluster cluster;
    private final List<Outage> outages;

    Incidents(List<HistoryEvent> events, SimCluster cluster, List<Outage> outages) {
        this.events = events;
        this.cluster = cluster;
        this.outages = outages;
    }

    Stream<HistoryEvent> all(String actor, EventType type) {
        return events.stream()
                .filter(event -> event.type() == type && event.actor().equals(actor));
    }

    /** Returns when the cluster had recovered from the faults that can have affected what happened at this time. */
    private long recoveryAfter(long micros) {
        return all("operator", EventType.WHOLE)
                .mapToLong(HistoryEvent::micros)
                .filter(whole -> whole > micros + REPLICATION_MICROS)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    private long recoveryBefore(long micros) {
        return all("operator", EventType.WHOLE)
                .mapToLong(HistoryEvent::micros)
                .filter(whole -> whole < micros)
                .max()
                .orElse(0);
    }

    /** Returns whether the node's process ended, or the node was fenced or declared lost, before the next recovery. */
    boolean failsAfter(String node, long micros) {
        return cluster.failures().stream()
                .anyMatch(failure -> failure.node().equals(node)
                        && failure.micros() >= micros
                        && failure.micros() < recoveryAfter(micros));
    }

    /** Returns whether the node failed, or was out of service for another reason, from this time until the next recovery. */
    boolean isOutAfter(String node, long micros) {
        return failsAfter(node, micros)
                || outagesAfter(micros).anyMatch(outage -> outage.node().equals(node));
    }

    private Stream<Outage> outagesAfter(long micros) {
        return outages.stream().filter(outage -> outage.overlaps(micros - REPLICATION_MICROS, recoveryAfter(micros)));
    }

    /** Returns whether one of the nodes was unreachable at some time of this period. */
    boolean isAnyUnreachable(Set<String> nodes, long from, long to) {
        // A broken link is recorded for one of its ends.
        Set<Kind> ofSeveralNodes = Set.of(Kind.QUORUM_LOSS, Kind.BROKEN_LINK, Kind.SITE_LINK);
        return outages.stream()
                .anyMatch(outage -> outage.overlaps(from - REPLICATION_MICROS, to)
                        && (nodes.contains(outage.node()) || ofSeveralNodes.contains(outage.kind())));
    }

    /** Returns whether the node was out after this time, and another one too, before the first had been replaced. */
    boolean isInDoubleFailure(String node, long micros) {
        return outagesAfter(micros)
                .anyMatch(own -> (own.node().equals(node) || failsAfter(node, micros)) && isDouble(own));
    }

    private boolean isDouble(Outage own) {
        return outages.stream()
                .anyMatch(other -> own.isIndependentOf(other)
                        && (own.isFailure() || other.isFailure())
                        && own.overlaps(
                                other.fromMicros() - REPLICATION_MICROS, other.toMicros() + REPLICATION_MICROS));
    }

    /** Returns whether the only fault after this time is the crash of one node or site. */
    boolean isSingleCrashAfter(long micros) {
        List<Outage> later =
                outages.stream().filter(outage -> outage.toMicros() > micros).toList();
        return later.stream().allMatch(outage -> outage.isCrash() && outage.isPartOf(later.get(0)));
    }

    boolean haveCommitsTimedOut() {
        return all("operator", EventType.BEGINS)
                .anyMatch(event -> event.argument(0).equals(Kind.TIMED_OUT_COMMITS.name()));
    }

    boolean wasStoreFull() {
        return all("operator", EventType.BEGINS)
                .anyMatch(event -> event.argument(0).equals(Workload.FULL_STORE));
    }

    boolean hasStoppedDuringFailure() {
        return outages.stream().anyMatch(stop -> stop.kind() == Kind.UPGRADE && isDouble(stop));
    }

    /** Returns the client's new logins from this time until the next recovery. */
    Stream<HistoryEvent> loginsAfter(String client, long micros) {
        return all(client, EventType.BINDS)
                .skip(1)
                .filter(login -> login.micros() > micros && login.micros() < recoveryAfter(micros));
    }

    boolean logsInAfter(String client, long micros) {
        return loginsAfter(client, micros).findAny().isPresent();
    }

    /**
     * Returns whether the client logs in again between two arrivals or refusals of a stanza, or before the first.
     *
     * @param first the first of the two events; a login after the next recovery is unrelated to it
     */
    boolean logsInDuring(String client, long sentMicros, HistoryEvent first, HistoryEvent second) {
        return all(client, EventType.BINDS)
                .skip(1)
                .anyMatch(login -> login.micros() > sentMicros
                        && login.line() < second.line()
                        && login.micros() < recoveryAfter(first.micros()));
    }

    /** Returns whether a client has acknowledged an arrival on the same connection, in time for that to be replicated. */
    boolean hasConfirmed(HistoryEvent arrival) {
        long loss = Stream.concat(
                        all(arrival.actor(), EventType.LOSES),
                        all("operator", EventType.FAILS)
                                .filter(failure -> failure.node().equals(arrival.node())))
                .filter(event -> event.line() > arrival.line())
                .mapToLong(HistoryEvent::micros)
                .min()
                .orElse(Long.MAX_VALUE);
        return all(arrival.actor(), EventType.CONFIRMS)
                .anyMatch(confirmation ->
                        confirmation.line() > arrival.line() && confirmation.micros() < loss - REPLICATION_MICROS);
    }

    /** Returns whether the client logs in again during the same faults. A node may apply that login late. */
    boolean logsInAround(String client, long micros) {
        return logsInAfter(client, micros)
                || all(client, EventType.BINDS)
                        .skip(1)
                        .anyMatch(login -> login.micros() > recoveryBefore(micros) && login.micros() <= micros);
    }

    /** Returns the moves of the client's session that were unfinished at some time of this period. */
    Stream<SimCluster.Move> moves(String client, long from, long to) {
        return cluster.moves().stream()
                .filter(move -> client.startsWith(move.user()))
                .filter(move -> move.micros() > from - REPLICATION_MICROS && move.micros() < to);
    }

    /** Returns whether a node failed while the session was leaving a node that served it. */
    boolean isInterrupted(SimCluster.Move move) {
        return !move.wasWaiting()
                && outages.stream()
                        .anyMatch(outage -> outage.isFailure()
                                && outage.overlaps(
                                        move.micros() - REPLICATION_MICROS, move.micros() + REPLICATION_MICROS));
    }

    /** Returns whether a session of the client that was found to have ended at this time had lost its node and its replica. */
    boolean hasLostNodeAndReplica(String client, long micros) {
        long since = recoveryBefore(micros);
        Set<String> used = nodesOf(client, since, micros);
        return outages.stream()
                .filter(outage -> outage.overlaps(since, micros))
                .anyMatch(outage -> (used.contains(outage.node()) && (isDouble(outage) || isLastToStop(outage)))
                        || hitsWaitingSession(outage, client));
    }

    /** Returns whether the node was stopped while all others were draining, so that none took its sessions. */
    private boolean isLastToStop(Outage stop) {
        return stop.kind() == Kind.UPGRADE
                && cluster.nodes().stream()
                        .allMatch(node -> outages.stream()
                                .anyMatch(outage -> outage.node().equals(node.toString())
                                        && outage.overlaps(stop.fromMicros(), stop.toMicros())));
    }

    /** Returns whether the standby on which a session waited for its client failed before it had handed the replica over. */
    private boolean hitsWaitingSession(Outage outage, String client) {
        return outage.isFailure()
                && cluster.suspensions().stream()
                        .filter(waiting -> client.startsWith(waiting.user()))
                        .filter(waiting -> waiting.standby().equals(outage.node()))
                        .anyMatch(waiting -> outage.overlaps(waiting.micros(), transferAfter(waiting)));
    }

    private long transferAfter(SimCluster.Suspension waiting) {
        return cluster.moves().stream()
                .filter(move -> move.user().equals(waiting.user()) && move.micros() > waiting.micros())
                .mapToLong(move -> move.micros() + REPLICATION_MICROS)
                .reduce(recoveryAfter(waiting.micros()), Math::min);
    }

    /** Returns the nodes that had a session of the client at some time of this period. */
    private Set<String> nodesOf(String client, long from, long to) {
        record Arrival(String node, long micros) {}
        List<Arrival> arrivals = Stream.concat(
                        all(client, EventType.BINDS).map(login -> new Arrival(login.node(), login.micros())),
                        moves(client, 0, to).map(move -> new Arrival(move.to(), move.micros())))
                .filter(arrival -> arrival.micros < to)
                .sorted((one, other) -> Long.compare(one.micros, other.micros))
                .toList();
        Set<String> used = new HashSet<>();
        for (Arrival arrival : arrivals) {
            if (arrival.micros < from - REPLICATION_MICROS) {
                used.clear();
            }
            used.add(arrival.node);
        }
        return used;
    }
}

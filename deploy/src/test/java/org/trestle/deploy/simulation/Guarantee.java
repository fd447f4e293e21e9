package org.trestle.deploy.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryVerdict;
import org.trestle.deploy.history.HistoryVerdict.Finding;
import org.trestle.deploy.simulation.cluster.LinkObserver;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.workload.Workload;

/**
 * Checks a history with the rules of the fault tests, and with one more that needs the simulation's knowledge of all
 * faults. It tolerates the violations that the exceptions on the failover page describe.
 */
final class Guarantee {
    /** How long after its move a session may still lack a replica. */
    private static final long HANDOVER_MICROS = 700_000;

    /** How long after a fault a session may still lack a replica. */
    private static final long REPLICATION_MICROS = 1_000_000;

    private static final long IN_FLIGHT_MICROS = 200_000;

    /** How long a session may wait for its client after its node has failed. */
    private static final long ADOPTION_MICROS = 11_000_000;

    private final List<HistoryEvent> events;
    private final List<SimCluster.Move> moves;
    private final List<SimCluster.Suspension> suspensions;
    private final List<String> nodes;
    private final LinkObserver links;
    private final List<Faults.Outage> outages;
    private final boolean haveCommitsTimedOut;
    private final Map<String, HistoryEvent> sends = new HashMap<>();

    Guarantee(List<HistoryEvent> events, SimCluster cluster, List<Faults.Outage> outages) {
        this.haveCommitsTimedOut = events.stream()
                .anyMatch(event -> event.type() == EventType.BEGINS
                        && event.argument(0).equals(Faults.Kind.TIMED_OUT_COMMITS.name()));
        this.events = events;
        this.moves = cluster.moves();
        this.suspensions = cluster.suspensions();
        this.nodes = cluster.nodes().stream().map(Object::toString).toList();
        this.links = cluster.links();
        this.outages = outages;
        events.stream()
                .filter(event -> event.type() == EventType.SENDS)
                .forEach(send -> sends.put(send.argument(1), send));
    }

    /** Reports each violation, and each tolerated one by the name of its exception. */
    void check(Consumer<String> violations, Consumer<String> exceptions) {
        List<Finding> findings = new ArrayList<>(HistoryVerdict.of(events).findings());
        for (HistoryEvent event : events) {
            if (event.type() == EventType.RETURNED && !mayBeReturned(event)) {
                findings.add(new Finding(
                        "NoBounceRule",
                        "returned although both sessions survived: " + event.argument(2),
                        List.of(event)));
            }
        }
        for (Finding finding : findings) {
            String exception = exception(finding);
            if (exception == null) {
                violations.accept(finding.rule() + ": " + finding.reason() + " " + finding.events());
            } else {
                exceptions.accept(exception);
            }
        }
    }

    private boolean mayBeReturned(HistoryEvent returned) {
        HistoryEvent send = sends.get(returned.argument(1));
        boolean isCommitFailure = returned.argument(2).matches(".*(cluster|quorum).*");
        // A node does not expect a session whose move has timed out, and may pass its stanzas back until they bounce.
        boolean isLateMove =
                haveCommitsTimedOut && returned.argument(2).matches(".*(cannot-be-reached|in-flight;-try-again).*");
        // A node that stops returns the stanzas of a link that no other node could claim in time.
        boolean isLateClaim = (haveCommitsTimedOut || hasStoppedDuringFailure())
                && returned.argument(2).contains("this-server-is-stopping");
        return isCommitFailure
                || isLateClaim
                || isLateMove
                || Stream.of(send.actor(), send.argument(0))
                        .anyMatch(peer -> peer.equals(Workload.BRIDGE) || hasLostSession(peer))
                || (send.argument(0).equals(Workload.ROOM) && hasLostSession(send.actor()));
    }

    private boolean hasStoppedDuringFailure() {
        return outages.stream()
                .filter(stop -> stop.kind() == Faults.Kind.UPGRADE)
                .anyMatch(stop -> outages.stream()
                        .anyMatch(other -> other.isFailure() && other.overlaps(stop.fromMicros(), stop.toMicros())));
    }

    private @Nullable String exception(Finding finding) {
        HistoryEvent last = finding.events().get(finding.events().size() - 1);
        HistoryEvent send = finding.events().stream()
                .map(this::sendOf)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (send == null) {
            String client = last.type() == EventType.SEES_LEAVE ? last.argument(1) : last.actor();
            if (!finding.rule().equals("SessionSurvivalRule")) {
                return null;
            }
            return hasInterruptedMove(client)
                    ? "interrupted move"
                    : suffersDoubleFailure(client)
                                    || hasStoppedAsLastNode(client)
                                    || hasLostStandbyWhileWaiting(client, 0)
                            ? "double failure"
                            : null;
        }
        String sender = send.actor();
        String recipient = send.argument(0);
        String number = send.argument(1);
        boolean isUnarchived = number.startsWith(HistoryEvent.UNARCHIVED);
        boolean isDuplicate = finding.rule().equals("NoDuplicatesRule");
        boolean isLoss = finding.rule().equals("NoLossRule");
        boolean isOrder = finding.rule().equals("OrderingRule");

        if ((isDuplicate || isLoss || isOrder)
                && (sender.equals(Workload.BRIDGE) || recipient.equals(Workload.BRIDGE))
                && follows(send, Workload.BRIDGE, EventType.LOSES)) {
            return "broken component connection";
        }
        if (isLoss && recipient.equals(Workload.BRIDGE) && hasJustGivenUp(Workload.BRIDGE, send)) {
            return "broken component connection";
        }
        if (isOrder
                && recipient.equals(Workload.BRIDGE)
                && follows(send, sender, EventType.RESUMES)
                && all(Workload.BRIDGE, EventType.LOSES)
                        .anyMatch(loss -> loss.micros() > send.micros() - ADOPTION_MICROS)) {
            return "broken component connection"; // The stanza has waited on the sender's previous node.
        }
        if (isOrder && isOvertakenInFailover(finding, recipient)) {
            return "order during a failover";
        }
        if (isOrder && recipient.equals(Workload.REMOTE_USER) && suffersDoubleFailure(sender)) {
            return "double failure"; // The link's former owner resends what its standbys have missed.
        }
        if (isOrder && isResentAfterError(send)) {
            return "resent after an error";
        }
        if ((isOrder || finding.reason().contains("was delivered, and is not in the archive"))
                && follows(send, sender, EventType.BINDS)) {
            return "new session of the sender";
        }
        if (isDuplicate
                && (isUnarchived || last.type() == EventType.GETS_LATE)
                && follows(send, recipient, EventType.BINDS)) {
            return "new session of the recipient";
        }
        if (isOrder && last.type() == EventType.GETS_LATE && hasLostSession(recipient)) {
            return "new session of the recipient"; // Offline messages wait for the session's initial presence.
        }
        if (isLoss
                && follows(send, recipient, EventType.BINDS)
                && (isUnarchived ? isJustBeforeAFailure(send) : hasSendersNodeFailed(send))) {
            return "new session of the recipient";
        }
        if (isDuplicate
                && last.type() == EventType.HEARS
                && isDeliveredWithoutStandby(finding.events().get(0))) {
            return "double failure";
        }
        if (finding.reason().contains("in another order than the archive")
                && isRepeatedAfterDoubleFailure(finding.events())) {
            return "double failure";
        }
        if (isLoss && hasLostStandbyWhileWaiting(recipient, send.micros())) {
            return "double failure";
        }
        if ((isDuplicate || finding.reason().matches(".*(is twice in the archive|with another ID).*"))
                && isRepeatedOnNewStream(send)) {
            return "link that could not resume";
        }
        if (isLoss && hasAbandonedLogin(recipient)) {
            return "session without resumption";
        }
        if (isLoss && hasInterruptedMove(recipient)) {
            return "interrupted move";
        }
        if (finding.reason().contains("in another order than the archive")
                && finding.events().stream()
                        .map(this::sendOf)
                        .anyMatch(each -> each != null && isRepeatedOnNewStream(each))) {
            return "link that could not resume";
        }
        if ((isLoss || isDuplicate || finding.reason().contains("in another order than the archive"))
                && (suffersDoubleFailure(recipient) || (!isLoss && suffersDoubleFailure(sender)))) {
            return "double failure";
        }
        return null;
    }

    /**
     * Returns whether a stanza was overtaken by one on the other path while its recipient was moving or a node was out of
     * service, or by one on the same path because a node failed during the recipient's move.
     */
    private boolean isOvertakenInFailover(Finding finding, String recipient) {
        HistoryEvent first = finding.events().get(0);
        long from = first.micros();
        long to = finding.events().get(finding.events().size() - 1).micros();
        long unarchived = finding.events().stream()
                .filter(event ->
                        event.type() == EventType.SENDS && event.argument(1).startsWith(HistoryEvent.UNARCHIVED))
                .count();
        List<SimCluster.Move> own = moves.stream()
                .filter(move -> recipient.startsWith(move.user()))
                .filter(move -> move.micros() > from - REPLICATION_MICROS && move.micros() < to)
                .toList();
        if (unarchived == 1) {
            return !own.isEmpty()
                    || outages.stream().anyMatch(outage -> outage.overlaps(from - REPLICATION_MICROS, to));
        }
        return own.stream()
                .anyMatch(move -> !move.wasWaiting()
                        && outages.stream()
                                // A node stays fenced for a moment after its fault has ended.
                                .anyMatch(outage -> outage.isFailure()
                                        && outage.overlaps(
                                                move.micros() - REPLICATION_MICROS, move.micros() + HANDOVER_MICROS)));
    }

    private @Nullable HistoryEvent sendOf(HistoryEvent event) {
        return switch (event.type()) {
            case SENDS, ACKED, RETURNED, GETS, GETS_LATE -> sends.get(event.argument(1));
            case HEARS, READS_UP, ARCHIVED -> sends.get(event.argument(2));
            default -> null;
        };
    }

    private Stream<HistoryEvent> all(String actor, EventType type) {
        return events.stream()
                .filter(event -> event.type() == type && event.actor().equals(actor));
    }

    private boolean follows(HistoryEvent earlier, String actor, EventType type) {
        return all(actor, type).anyMatch(event -> event.line() > earlier.line());
    }

    /** Returns whether a node has delivered a stanza during another node's failure, and has failed before that one ended. */
    private boolean isDeliveredWithoutStandby(HistoryEvent delivery) {
        return outages.stream()
                .filter(other -> other.isFailure() && other.overlaps(delivery.micros(), delivery.micros()))
                .anyMatch(other -> outages.stream()
                        .anyMatch(own -> own.isFailure()
                                && own.node().equals(delivery.node())
                                && own.isIndependentOf(other)
                                && own.overlaps(delivery.micros(), other.toMicros())));
    }

    /** Returns whether an occupant has received a room message twice, and the first time without a standby. */
    private boolean isRepeatedAfterDoubleFailure(List<HistoryEvent> involved) {
        return involved.stream()
                .filter(again -> again.type() == EventType.HEARS)
                .anyMatch(again -> all(again.actor(), EventType.HEARS)
                        .anyMatch(first -> first.line() < again.line()
                                && first.argument(2).equals(again.argument(2))
                                && isDeliveredWithoutStandby(first)));
    }

    /** Returns whether a node may have received the stanza, but failed before it could replicate it. */
    private boolean isJustBeforeAFailure(HistoryEvent send) {
        return outages.stream()
                .anyMatch(outage -> outage.isFailure()
                        && outage.fromMicros() > send.micros()
                        && outage.fromMicros() < send.micros() + IN_FLIGHT_MICROS);
    }

    /** Returns whether the node that kept a sent message for its recipient has failed since. */
    private boolean hasSendersNodeFailed(HistoryEvent send) {
        Set<String> keepers = send.actor().equals(Workload.REMOTE_USER)
                ? links.receiversOf(send.argument(1))
                : nodesThatReceived(send);
        return outages.stream()
                .anyMatch(outage ->
                        outage.isFailure() && keepers.contains(outage.node()) && outage.toMicros() > send.micros());
    }

    /** Returns the nodes to which a client has sent a stanza, or resent it before it was acknowledged. */
    private Set<String> nodesThatReceived(HistoryEvent send) {
        long acknowledged = acknowledgementLine(send);
        return Stream.concat(
                        Stream.of(send),
                        all(send.actor(), EventType.RESUMES)
                                .filter(event -> event.line() > send.line() && event.line() < acknowledged))
                .map(HistoryEvent::node)
                .collect(Collectors.toSet());
    }

    private long acknowledgementLine(HistoryEvent send) {
        return all(send.actor(), EventType.ACKED)
                .filter(event -> event.argument(1).equals(send.argument(1)))
                .mapToLong(HistoryEvent::line)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * Returns whether the client's session has ended because the standby on which it waited went out of service before it had
     * handed the replica over. The outage must last until after this time.
     */
    private boolean hasLostStandbyWhileWaiting(String client, long afterMicros) {
        return suspensions.stream()
                .filter(suspension -> client.startsWith(suspension.user()))
                .anyMatch(suspension -> outages.stream()
                        .anyMatch(outage -> outage.toMicros() > afterMicros && interrupts(outage, suspension, client)));
    }

    private boolean interrupts(Faults.Outage outage, SimCluster.Suspension suspension, String client) {
        long end = moves.stream()
                .filter(move -> move.user().equals(suspension.user()) && move.micros() > suspension.micros())
                .mapToLong(move -> move.micros() + HANDOVER_MICROS)
                .reduce(suspension.micros() + ADOPTION_MICROS, Math::min);
        return outage.isFailure()
                && outage.node().equals(suspension.standby())
                && outage.overlaps(suspension.micros(), end)
                && all(client, EventType.BINDS).anyMatch(login -> login.micros() > outage.fromMicros());
    }

    /**
     * Returns whether a link has sent the stanza again on a stream that it did not resume. The crash of a single node or
     * site is no reason for that, unless the link used the other server's stream.
     */
    private boolean isRepeatedOnNewStream(HistoryEvent send) {
        List<Faults.Outage> later = outages.stream()
                .filter(outage -> outage.toMicros() > send.micros())
                .toList();
        return links.isRepeatedOnNewStream(send.argument(1))
                && (later.stream().anyMatch(outage -> !outage.isPartOf(later.get(0)))
                        || later.stream().anyMatch(outage -> !outage.isCrash())
                        || links.usedReverseDirection(send.argument(1)));
    }

    /** Returns whether a stanza was returned with an error, and its sender then resumed and resent it. */
    private boolean isResentAfterError(HistoryEvent send) {
        long acknowledged = acknowledgementLine(send);
        return all(send.actor(), EventType.RETURNED)
                        .anyMatch(event -> event.argument(1).equals(send.argument(1)))
                && all(send.actor(), EventType.RESUMES)
                        .anyMatch(event -> event.line() > send.line() && event.line() < acknowledged);
    }

    /** Returns whether the peer had just abandoned a connection, to which the server may still have written the stanza. */
    private boolean hasJustGivenUp(String peer, HistoryEvent send) {
        return all(peer, EventType.LOSES)
                .anyMatch(loss -> loss.argument(0).equals("timeout")
                        && loss.micros() <= send.micros()
                        && loss.micros() > send.micros() - REPLICATION_MICROS);
    }

    private boolean hasLostSession(String client) {
        return all(client, EventType.BINDS).count() > 1;
    }

    /** Returns whether the client has lost a connection between binding a resource and enabling resumption. */
    private boolean hasAbandonedLogin(String client) {
        return all(client, EventType.LOSES).anyMatch(event -> event.argument(0).equals(Workload.WHILE_BINDING));
    }

    /** Returns whether a node below feature level 6 has failed while the client's session was moving to it. */
    private boolean hasInterruptedMove(String client) {
        return moves.stream()
                .filter(move -> client.startsWith(move.user()) && move.level() < Cluster.LEVEL_VERIFIED_DATA)
                .anyMatch(move -> outages.stream()
                        .anyMatch(outage -> outage.isFailure()
                                && move.to().equals(outage.node())
                                && outage.overlaps(move.micros(), move.micros() + HANDOVER_MICROS)));
    }

    /** Returns whether a node of the client has failed while, or shortly before or after, another one was out of service. */
    private boolean suffersDoubleFailure(String client) {
        Set<String> used = nodesOf(client);
        for (Faults.Outage own : outages) {
            for (Faults.Outage other : outages) {
                if (used.contains(own.node())
                        && own.isIndependentOf(other)
                        && (own.isFailure() || other.isFailure())
                        && own.overlaps(
                                other.fromMicros() - REPLICATION_MICROS, other.toMicros() + REPLICATION_MICROS)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns whether the client's node was stopped while all other nodes were draining, so that none took its session. */
    private boolean hasStoppedAsLastNode(String client) {
        return outages.stream()
                .filter(stop ->
                        stop.kind() == Faults.Kind.UPGRADE && nodesOf(client).contains(stop.node()))
                .anyMatch(stop -> nodes.stream()
                        .filter(other -> !other.equals(stop.node()))
                        .allMatch(other -> outages.stream()
                                .anyMatch(outage -> outage.node().equals(other)
                                        && outage.overlaps(stop.fromMicros(), stop.toMicros()))));
    }

    private Set<String> nodesOf(String client) {
        Set<String> used = new HashSet<>();
        all(client, EventType.BINDS).forEach(event -> used.add(event.node()));
        moves.stream().filter(move -> client.startsWith(move.user())).forEach(move -> used.add(move.to()));
        return used;
    }

    /** Returns whether a stanza has been acknowledged, but has neither arrived nor been returned. */
    static boolean lacksDeliveries(List<HistoryEvent> events) {
        Set<String> missing = new HashSet<>();
        events.stream()
                .filter(event -> event.type() == EventType.ACKED)
                .forEach(event -> missing.add(event.argument(1)));
        for (HistoryEvent event : events) {
            switch (event.type()) {
                case GETS, GETS_LATE, RETURNED -> missing.remove(event.argument(1));
                case HEARS -> missing.remove(event.argument(2));
                default -> {}
            }
        }
        return !missing.isEmpty();
    }
}

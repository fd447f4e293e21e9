package org.trestle.deploy.simulation;

import java.util.ArrayList;
import java.util.Collections;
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
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryVerdict;
import org.trestle.deploy.history.HistoryVerdict.Finding;
import org.trestle.deploy.simulation.cluster.LinkObserver;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.StanzaCopies;
import org.trestle.deploy.simulation.runtime.StanzaCopies.Copy;
import org.trestle.deploy.simulation.runtime.StanzaCopies.Way;
import org.trestle.deploy.simulation.workload.SecondDevice;
import org.trestle.deploy.simulation.workload.SlowRecipientWorkload;
import org.trestle.deploy.simulation.workload.Workload;

/**
 * Checks a history with the rules of the fault tests, and with three more about errors and counts. A violation is tolerated only if an
 * {@link Excuse} follows from where the copies of its own stanza were. The rules' own exemptions are ignored. A single fault
 * excuses no loss, no duplicate and no change of order within a path for a connector.
 */
final class Guarantee {
    private static final String LOSS = "NoLossRule";
    private static final String BOUNCE = "NoBounceRule";
    private static final String FALSE_REFUSAL = "NoFalseRefusalRule";
    private static final String GIVEN_UP = "GivenUpRule";
    private static final String UNKNOWN_OUTCOME = "may-or-may-not";
    private static final Set<String> CONNECTORS = Set.of(Workload.CONNECTOR, SlowRecipientWorkload.CONNECTOR_GATEWAY);

    /** These follow from a plain component's own connection, whoever is at the other end of the stanza's path. */
    private static final Set<Excuse> OF_PLAIN_COMPONENT = Set.of(
            Excuse.PLAIN_COMPONENT_LOSS,
            Excuse.PLAIN_COMPONENT_DUPLICATE,
            Excuse.PLAIN_COMPONENT_ORDER,
            Excuse.PLAIN_COMPONENT_ABSENT);

    /** A numbered stanza, and the event in which it was sent. */
    private record Stanza(String sender, String recipient, String number, HistoryEvent send) {
        long micros() {
            return send.micros();
        }

        boolean isArchived() {
            return !number.startsWith(HistoryEvent.UNARCHIVED);
        }

        boolean isOnlyForSession() {
            return number.startsWith(Workload.PRESENCE) || number.startsWith(Workload.RESULT);
        }
    }

    private final List<HistoryEvent> events;
    private final Incidents incidents;
    private final StanzaCopies copies;
    private final LinkObserver links;
    private final Map<String, Stanza> stanzas = new HashMap<>();
    private final Map<String, HistoryEvent> firstArrivals = new HashMap<>();
    private final Map<String, HistoryEvent> acknowledgements = new HashMap<>();
    private final @Nullable SlowRecipientWorkload slow;

    /** @param slow null unless the run has a slow recipient */
    Guarantee(
            List<HistoryEvent> events,
            SimCluster cluster,
            StanzaCopies copies,
            List<Faults.Outage> outages,
            @Nullable SlowRecipientWorkload slow) {
        this.slow = slow;
        this.events = events;
        this.incidents = new Incidents(events, cluster, outages);
        this.copies = copies;
        this.links = cluster.links();
        for (HistoryEvent event : events) {
            switch (event.type()) {
                case SENDS ->
                    stanzas.put(
                            event.argument(1), new Stanza(event.actor(), event.argument(0), event.argument(1), event));
                case ACKED -> acknowledgements.putIfAbsent(event.argument(1), event);
                case GETS, GETS_LATE -> firstArrivals.putIfAbsent(event.argument(1), event);
                case HEARS, READS_UP -> firstArrivals.putIfAbsent(event.argument(2), event);
                default -> {}
            }
        }
    }

    /**
     * Reports each violation, or its excuse.
     *
     * @param givenUp the numbers of the stanzas that a resumption has not counted, and that were not resent
     */
    void check(Set<String> givenUp, Consumer<String> violations, Consumer<Excuse> excuses) {
        List<Finding> findings = new ArrayList<>(HistoryVerdict.of(events).findingsIncludingExempted());
        for (HistoryEvent event : events) {
            if (event.type() == EventType.RETURNED) {
                HistoryEvent arrival = firstArrivals.get(event.argument(1));
                if (arrival != null) {
                    findings.add(new Finding(FALSE_REFUSAL, "both refused and delivered", List.of(arrival, event)));
                } else if (!isBeyondBound(event)) {
                    findings.add(new Finding(BOUNCE, "returned although both peers were there", List.of(event)));
                }
            }
        }
        givenUp.stream()
                .map(firstArrivals::get)
                .filter(Objects::nonNull)
                .forEach(arrival -> findings.add(new Finding(
                        GIVEN_UP, "arrived, although its client was told that it was not handled", List.of(arrival))));
        for (Finding finding : findings) {
            Excuse excuse = excuse(finding);
            if (excuse == null) {
                violations.accept(finding.rule() + ": " + finding.reason() + " " + finding.events());
            } else {
                excuses.accept(excuse);
            }
        }
    }

    /** Returns whether the error is the one that the server must return, because the run has sent too much to that recipient. */
    private boolean isBeyondBound(HistoryEvent error) {
        return slow != null
                && error.argument(0).equals(slow.recipientBeyondBound())
                && error.argument(2).startsWith("resource-constraint");
    }

    /** Checks that a second device has got each chat message of its account once, and those of one sender and path in order. */
    void checkCopies(SecondDevice device, Consumer<String> violations, Consumer<Excuse> excuses) {
        String name = SecondDevice.nameOf(device.user());
        Consumer<String> report = text -> violations.accept("CarbonRule: " + name + " " + text);
        if (device.hasLoggedInAgain()) {
            report.accept("has lost its session");
            return;
        }
        Set<String> received = new HashSet<>();
        Map<String, Stanza> latest = new HashMap<>();
        for (SecondDevice.Arrival arrival : device.arrivals()) {
            Stanza stanza = stanzas.get(arrival.number());
            if (!isCopied(stanza, device)) {
                continue;
            }
            Stanza newest = latest.merge(
                    stanza.sender + " " + stanza.recipient + " " + stanza.isArchived(),
                    stanza,
                    (one, other) -> one.send.line() > other.send.line() ? one : other);
            if (!received.add(stanza.number)) {
                report.accept("got " + stanza.number + " twice");
            } else if (newest.equals(stanza)) {
                continue;
            } else if (incidents.moves(name, stanza.micros(), arrival.micros()).anyMatch(incidents::isInterrupted)) {
                excuses.accept(Excuse.ORDER_IN_INTERRUPTED_MOVE);
            } else {
                report.accept("got " + stanza.number + " after " + newest.number);
            }
        }
        firstArrivals.keySet().stream()
                .filter(number -> isCopied(stanzas.get(number), device) && !received.contains(number))
                .sorted()
                .forEach(number -> report.accept("lacks " + number));
    }

    /** The rule follows the chat among the users that resume and the connector. The guarantee for the other peers is weaker. */
    private static boolean isCopied(Stanza stanza, SecondDevice device) {
        List<String> ends = List.of(stanza.sender, stanza.recipient);
        return (stanza.isArchived() || stanza.number.startsWith(Workload.UNARCHIVED))
                && ends.contains(device.user())
                && Collections.disjoint(
                        ends, Set.of(Workload.ROOM, Workload.PLAIN_BRIDGE, Workload.FORGETFUL, Workload.REMOTE_USER));
    }

    /** Returns whether an acknowledged stanza has neither arrived nor been returned, and is worth waiting for. */
    boolean lacksDeliveries() {
        Set<String> returned = events.stream()
                .filter(event -> event.type() == EventType.RETURNED)
                .map(event -> event.argument(1))
                .collect(Collectors.toSet());
        Set<Excuse> certain = Set.of(Excuse.PLAIN_COMPONENT_LOSS, Excuse.ENDED_SESSION_DROP);
        return events.stream()
                .filter(event -> event.type() == EventType.ACKED)
                .map(event -> event.argument(1))
                .filter(number -> !firstArrivals.containsKey(number) && !returned.contains(number))
                .map(number -> forLoss(stanzas.get(number)))
                .anyMatch(excuse -> excuse == null || !certain.contains(excuse));
    }

    private @Nullable Excuse excuse(Finding finding) {
        List<HistoryEvent> involved = finding.events();
        HistoryEvent last = involved.get(involved.size() - 1);
        if (finding.rule().equals("SessionSurvivalRule")) {
            String client = last.type() == EventType.SEES_LEAVE ? last.argument(1) : last.actor();
            return when(incidents.hasLostNodeAndReplica(client, last.micros()), Excuse.DOUBLE_FAILURE_SESSION);
        }
        List<Stanza> concerned = involved.stream()
                .map(this::stanzaOf)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        if (concerned.isEmpty()) {
            return null;
        }
        if (finding.rule().equals(FALSE_REFUSAL)
                && isBeyondBound(last)
                && last.argument(2).contains(UNKNOWN_OUTCOME)) {
            return Excuse.UNKNOWN_OUTCOME_BEYOND_BOUND;
        }
        Stanza stanza = concerned.get(0);
        Excuse excuse = switch (finding.rule()) {
            case LOSS -> forLoss(stanza);
            case "NoDuplicatesRule" -> forDuplicate(stanza, involved.get(0), last);
            case "OrderingRule" -> concerned.size() == 2 ? forOrder(stanza, concerned.get(1), last) : null;
            case BOUNCE -> forBounce(stanza, last.argument(2));
            case FALSE_REFUSAL -> forFalseRefusal(stanza, involved.get(0), last);
            case GIVEN_UP -> when(hasCopyInDoubleFailure(stanza), Excuse.DOUBLE_FAILURE_REPEAT);
            case "ArchiveExactlyOnceRule" -> forArchive(concerned, finding.reason());
            default -> null;
        };
        // The order between the two paths is a promise to the recipient. A failed commit cannot be repeated, because
        // later messages may be in the log.
        boolean isOfLog =
                excuse == Excuse.ORDER_BETWEEN_PATHS || (excuse == Excuse.FAILED_COMMIT && stanza.isArchived());
        boolean concernsConnector =
                CONNECTORS.contains(stanza.recipient) || (CONNECTORS.contains(stanza.sender) && !isOfLog);
        boolean isOfPlainComponent = excuse != null && OF_PLAIN_COMPONENT.contains(excuse);
        return concernsConnector && !isOfPlainComponent && !mayExcuseConnector(concerned) ? null : excuse;
    }

    /** Returns whether a stanza met two faults at once, or a peer's new login. A needless login is a violation by itself. */
    private boolean mayExcuseConnector(List<Stanza> concerned) {
        return concerned.stream()
                .anyMatch(stanza -> hasCopyInDoubleFailure(stanza)
                        || incidents.logsInAround(stanza.sender, stanza.micros())
                        || incidents.logsInAround(stanza.recipient, stanza.micros()));
    }

    private static @Nullable Excuse when(boolean applies, Excuse excuse) {
        return applies ? excuse : null;
    }

    private @Nullable Stanza stanzaOf(HistoryEvent event) {
        return switch (event.type()) {
            case SENDS, ACKED, RETURNED, GETS, GETS_LATE -> stanzas.get(event.argument(1));
            case HEARS, READS_UP, ARCHIVED -> stanzas.get(event.argument(2));
            default -> null;
        };
    }

    /** A stanza can wait behind its sender's backlog until the next faults, so the time of its acknowledgement counts too. */
    private boolean hasRecipientLoggedInAgain(Stanza stanza) {
        HistoryEvent acknowledgement = acknowledgements.get(stanza.number);
        return incidents.logsInAround(stanza.recipient, stanza.micros())
                || (acknowledgement != null && incidents.logsInAfter(stanza.recipient, acknowledgement.micros()));
    }

    /** Returns whether a presence waited for the plain bridge on a node that failed after the sender's session had ended there. */
    private boolean isPresenceOfEndedSession(Stanza stanza) {
        return stanza.number.startsWith(Workload.PRESENCE)
                && stanza.recipient.equals(Workload.PLAIN_BRIDGE)
                && incidents
                        .loginsAfter(stanza.sender, stanza.micros())
                        .anyMatch(login -> Stream.concat(
                                        copies.of(stanza.number, Way.READ).stream()
                                                .map(Copy::node),
                                        incidents
                                                .moves(stanza.sender, stanza.micros(), login.micros())
                                                .map(SimCluster.Move::to))
                                .anyMatch(node -> incidents.failsAfter(node, login.micros())));
    }

    private @Nullable Excuse forLoss(Stanza stanza) {
        List<Copy> reads = copies.of(stanza.number, Way.READ);
        boolean wasWritten = !copies.of(stanza.number, Way.WRITTEN).isEmpty();
        if ((stanza.recipient.equals(Workload.PLAIN_BRIDGE) && wasWritten)
                || (stanza.sender.equals(Workload.PLAIN_BRIDGE)
                        && (reads.stream().allMatch(this::hasFailed) || copies.wasErrorWritten(stanza.number)))) {
            return Excuse.PLAIN_COMPONENT_LOSS;
        }
        if ((stanza.isOnlyForSession() && hasRecipientLoggedInAgain(stanza)) || isPresenceOfEndedSession(stanza)) {
            return Excuse.ENDED_SESSION_DROP;
        }
        if (stanza.isOnlyForSession() && stanza.recipient.equals(Workload.PLAIN_BRIDGE) && wasBridgeAbsent(stanza)) {
            return Excuse.PLAIN_COMPONENT_ABSENT;
        }
        if (stanza.sender.equals(Workload.CONNECTOR) && incidents.logsInAfter(stanza.sender, stanza.micros())) {
            return Excuse.DOUBLE_FAILURE_LOSS; // The connector cannot resend it in the next session.
        }
        if (stanza.recipient.equals(Workload.CONNECTOR) && wasWritten && isResultAfterError(stanza)) {
            return Excuse.UNKNOWN_OUTCOME; // A connector passes on only the first answer to a request.
        }
        List<Copy> all = copies.of(stanza.number);
        if (all.isEmpty() || !incidents.logsInAfter(stanza.recipient, stanza.micros())) {
            return null;
        }
        Copy newest = all.get(all.size() - 1);
        boolean hasLostReplica = incidents
                .loginsAfter(stanza.recipient, stanza.micros())
                .anyMatch(login -> incidents.hasLostNodeAndReplica(stanza.recipient, login.micros()));
        boolean hasAbandonedLogin = incidents
                .all(stanza.recipient, EventType.LOSES)
                .anyMatch(loss -> loss.argument(0).equals(Workload.WHILE_BINDING) && loss.micros() > stanza.micros());
        if (hasAbandonedLogin && wasWritten && stanza.number.startsWith(Workload.REQUEST)) {
            return Excuse.NO_RESUMPTION_LOSS;
        }
        if (stanza.isArchived()) {
            return when(hasLostReplica || hasCopyInDoubleFailure(stanza), Excuse.ONLY_IN_ARCHIVE);
        }
        if (hasLostReplica) {
            return when(incidents.isOutAfter(newest.node(), newest.micros()), Excuse.DOUBLE_FAILURE_LOSS);
        }
        return when(hasFailed(newest), Excuse.NEW_SESSION_LOSS);
    }

    private @Nullable Excuse forDuplicate(Stanza stanza, HistoryEvent first, HistoryEvent again) {
        String recipient = again.actor();
        boolean hasCopyFailed = copies.of(stanza.number).stream().anyMatch(this::hasFailed);
        boolean wasResent = copies.of(stanza.number, Way.READ).size() > 1;
        if (recipient.equals(Workload.PLAIN_BRIDGE)) {
            return when(
                    isBetween(recipient, EventType.LOSES, first, again)
                            && (hasCopyFailed || copies.wasResentOrReplayed(stanza.number)),
                    Excuse.PLAIN_COMPONENT_DUPLICATE);
        }
        // The new session has neither the acknowledgements nor the duplicate filter of the previous one.
        if ((!stanza.isArchived() || again.type() == EventType.GETS_LATE)
                && (incidents.logsInAfter(recipient, stanza.micros())
                        || incidents.logsInDuring(recipient, stanza.micros(), first, again))
                && (isBetween(recipient, EventType.BINDS, first, again)
                        || first.type() == EventType.GETS_LATE
                        || hasCopyFailed
                        || wasResent
                        || stanza.isArchived())) {
            return Excuse.NEW_SESSION_REPEAT;
        }
        if (isBetween(recipient, EventType.BINDS, first, again) && !incidents.hasConfirmed(first)) {
            return Excuse.NEW_SESSION_REPEAT;
        }
        if (isRepeatedOnNewStream(stanza)) {
            return Excuse.LINK_NOT_RESUMED;
        }
        return when(hasCopyInDoubleFailure(stanza), Excuse.DOUBLE_FAILURE_REPEAT);
    }

    /** @param arrival the arrival of {@code late}, which was sent before {@code early} */
    private @Nullable Excuse forOrder(Stanza late, Stanza early, HistoryEvent arrival) {
        if ((late.sender.equals(Workload.PLAIN_BRIDGE)
                        && isBetween(late.sender, EventType.LOSES, late.send, early.send))
                || (late.recipient.equals(Workload.PLAIN_BRIDGE)
                        && copies.of(late.number, Way.WRITTEN).size() > 1)) {
            return Excuse.PLAIN_COMPONENT_ORDER;
        }
        if (incidents.loginsAfter(late.sender, late.micros()).anyMatch(login -> login.line() < arrival.line())
                && !acknowledgements.containsKey(late.number)) {
            return Excuse.NEW_SESSION_OF_SENDER;
        }
        if (arrival.type() == EventType.GETS_LATE && incidents.logsInAround(late.recipient, late.micros())) {
            return Excuse.NEW_SESSION_REPEAT; // Offline messages wait for the session's initial presence.
        }
        if (late.number.startsWith(Workload.RESULT)
                && incidents
                        .loginsAfter(late.recipient, late.micros())
                        .anyMatch(login -> login.line() < arrival.line())) {
            return Excuse.NEW_SESSION_REPEAT; // The result answers a request of the previous session.
        }
        List<SimCluster.Move> moves =
                incidents.moves(late.recipient, late.micros(), arrival.micros()).toList();
        if (late.isArchived() != early.isArchived()) {
            Set<String> holders = Stream.concat(copies.of(late.number).stream(), copies.of(early.number).stream())
                    .map(Copy::node)
                    .collect(Collectors.toSet());
            if (!moves.isEmpty()
                    || incidents.logsInDuring(late.recipient, late.micros(), arrival, arrival)
                    || incidents.isAnyUnreachable(holders, late.micros(), arrival.micros())) {
                return Excuse.ORDER_BETWEEN_PATHS;
            }
        }
        if (moves.stream().anyMatch(incidents::isInterrupted)) {
            return Excuse.ORDER_IN_INTERRUPTED_MOVE;
        }
        // The former owner of a link resends what its standbys have missed.
        return when(
                late.recipient.equals(Workload.REMOTE_USER) && hasCopyInDoubleFailure(late),
                Excuse.DOUBLE_FAILURE_REPEAT);
    }

    private @Nullable Excuse forBounce(Stanza stanza, String error) {
        // A node does not expect a session whose move has timed out, and may pass its stanzas back until they bounce.
        boolean isLateMove =
                incidents.haveCommitsTimedOut() && error.matches(".*(cannot-be-reached|in-flight;-try-again).*");
        // A node that stops returns the stanzas of a link that no other node could claim in time.
        boolean isLateClaim = error.contains("this-server-is-stopping")
                && (incidents.haveCommitsTimedOut() || incidents.hasStoppedDuringFailure());
        boolean isRefused = error.contains("storage-is-full") && incidents.wasStoreFull();
        if (error.matches(".*(cluster|quorum).*") || isLateMove || isLateClaim || isRefused) {
            return Excuse.FAILED_COMMIT;
        }
        if (stanza.recipient.equals(Workload.PLAIN_BRIDGE)) {
            return when(wasBridgeAbsent(stanza), Excuse.PLAIN_COMPONENT_ABSENT);
        }
        boolean isForRoom = stanza.recipient.equals(Workload.ROOM) || stanza.number.startsWith(Workload.PRIVATE);
        return when(
                hasRecipientLoggedInAgain(stanza)
                        || (isForRoom && incidents.logsInAround(stanza.sender, stanza.micros())),
                Excuse.ENDED_SESSION_BOUNCE);
    }

    private @Nullable Excuse forFalseRefusal(Stanza stanza, HistoryEvent arrival, HistoryEvent refusal) {
        String error = refusal.argument(2);
        if (error.contains(UNKNOWN_OUTCOME)) {
            return when(
                    forBounce(stanza, error) != null
                            || incidents.logsInDuring(stanza.recipient, stanza.micros(), arrival, refusal),
                    Excuse.UNKNOWN_OUTCOME);
        }

        return when(isRepeatedOnNewStream(stanza), Excuse.LINK_NOT_RESUMED);
    }

    private @Nullable Excuse forArchive(List<Stanza> concerned, String reason) {
        Stanza first = concerned.get(0);
        if (reason.contains("was delivered, and is not in the archive")) {
            return when(incidents.logsInAfter(first.sender, first.micros()), Excuse.NEW_SESSION_OF_SENDER);
        }
        boolean isOrder = reason.contains("in another order than the archive");
        if ((isOrder || reason.matches(".*(is twice in the archive|with another ID).*"))
                && concerned.stream().anyMatch(this::isRepeatedOnNewStream)) {
            return Excuse.LINK_NOT_RESUMED;
        }
        return when(isOrder && concerned.stream().anyMatch(this::hasCopyInDoubleFailure), Excuse.DOUBLE_FAILURE_REPEAT);
    }

    private boolean isResultAfterError(Stanza result) {
        return incidents
                .all(result.recipient, EventType.RETURNED)
                .anyMatch(error -> error.argument(1)
                        .replace(Workload.REQUEST, Workload.RESULT)
                        .equals(result.number));
    }

    private boolean hasFailed(Copy copy) {
        return incidents.failsAfter(copy.node(), copy.micros());
    }

    private boolean hasCopyInDoubleFailure(Stanza stanza) {
        return copies.of(stanza.number).stream()
                .anyMatch(copy -> incidents.isInDoubleFailure(copy.node(), copy.micros()));
    }

    private boolean isBetween(String actor, EventType type, HistoryEvent from, HistoryEvent to) {
        return incidents.all(actor, type).anyMatch(event -> event.line() > from.line() && event.line() < to.line());
    }

    private boolean wasBridgeAbsent(Stanza stanza) {
        return incidents
                .all(Workload.PLAIN_BRIDGE, EventType.LOSES)
                .anyMatch(loss -> loss.argument(0).equals(Workload.ABSENT) && loss.micros() > stanza.micros());
    }

    /**
     * Returns whether a link has sent the stanza again on a stream that it did not resume. The crash of a single node or
     * site is no reason for that, unless the link used the other server's stream.
     */
    private boolean isRepeatedOnNewStream(Stanza stanza) {
        return links.isRepeatedOnNewStream(stanza.number)
                && (!incidents.isSingleCrashAfter(stanza.micros()) || links.usedReverseDirection(stanza.number));
    }
}

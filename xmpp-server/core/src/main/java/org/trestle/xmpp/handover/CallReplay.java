package org.trestle.xmpp.handover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/**
 * Rebuilds one call on a successor, over one connection on this node. The successor gets, in this order:
 *
 * <ol>
 *   <li>The departure of everybody whom it may know and who is not a participant, and the settings of a persistent room.
 *   <li>The join of the first moderator, or of the oldest participant if there is none. The next step waits for the answer.
 *   <li>The requests that restore the settings. The next step waits for their results.
 *   <li>The other joins. The call is then open for the users' stanzas.
 *   <li>The requests that restore the roles. If no owner or admin is left to send them, an {@link OwnerVisit} does.
 * </ol>
 *
 * <p>A call that cannot be rebuilt in this way is ended. The progress is in the {@link CallRecord}, so the node of the next connection
 * can continue. The steps never overlap.
 *
 * <p>Owners come first among the moderators, then admins, then the others in the order in which they joined. If the first participant has
 * become the owner by creating the room, the last request takes that back. A participant whose session or admission is not ready within 3 s
 * comes later.
 */
final class CallReplay {
    static final String ID_PREFIX = "handover-restore-";

    /** How long a participant whose join is not at hand keeps its place in the order. */
    private static final Duration ORDER_TIMEOUT = Duration.ofSeconds(3);

    /** How long the successor has to list the members of a large room, before it gets them all. */
    private static final Duration MEMBER_CHECK_TIMEOUT = Duration.ofSeconds(2);

    /** How long the successor has to lower a role, and to receive a join that its predecessor has not confirmed. */
    private static final Duration CORRECTION_TIMEOUT = Duration.ofSeconds(5);

    private static final StanzaError JOIN_AGAIN = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "another instance of the bridge has taken over before you were admitted; join again");

    private final Takeover.Services services;
    private final Takeover takeover;
    private final ComponentConnectionEntry connection;
    private final String successor;
    private final Jid call;
    private final long startNanos;

    private final Set<Jid> sentJoins = new HashSet<>();
    private final Map<Jid, Long> roleRequestNanos = new HashMap<>();
    /** In whose name the role of each participant was last requested. */
    private final Map<Jid, Jid> roleRequesters = new HashMap<>();

    private final Set<String> requiredRequests = new HashSet<>();
    private boolean hasRequestedMembers;
    private boolean hasSentDepartures;
    /** The participant after whose confirmation the settings were requested. */
    private @Nullable Jid restorer;

    private @Nullable Long openNanos;
    private int requests;
    private CompletableFuture<?> step = CompletableFuture.completedFuture(null);

    CallReplay(Takeover.Services services, Takeover takeover, ComponentConnectionEntry connection, Jid call) {
        this.services = services;
        this.takeover = takeover;
        this.connection = connection;
        this.successor = takeover.successor();
        this.call = call;
        this.startNanos = services.timers().nanos();
    }

    /** Takes the next step if one is due. Returns false if nothing is left to do. */
    boolean advance() {
        if (!step.isDone()) {
            return true;
        }
        CallRecord record = services.records().find(call);
        if (record == null || !takeover.covers(call)) {
            return false;
        }
        if (!hasSentDepartures && awaitsMemberCheck(record)) {
            return true;
        }
        if (!hasSentDepartures) {
            hasSentDepartures = true;
            record.seats().stream().filter(seat -> needsDeparture(record, seat)).forEach(this::sendDeparture);
            updateStoredRoom(record);
        }
        List<Seat> participants = record.participants();
        if (removeLost(record, participants)) {
            return true;
        }
        unsent(participants).forEach(seat -> services.guests().readmit(seat.user, connection));
        if (!record.isOpenAt(successor)) {
            rebuild(record, participants);
            return true;
        }
        step = CompletableFuture.allOf(
                restoreRoles(record, participants),
                dismissWaitingUsers(record),
                sendJoins(record, unsent(participants), Integer.MAX_VALUE));
        return record.seats().stream()
                .anyMatch(seat -> seat.isAwaitedBy(successor) || seat.hasOtherRole() || isWaitingElsewhere(seat));
    }

    private boolean awaitsMemberCheck(CallRecord record) {
        Jid owner = record.settings().owner();
        if (owner == null
                || !record.settings().isPersistent()
                || record.isOpenAt(successor)
                || record.participants().isEmpty()
                || !MemberCheck.isUseful(record.settings())) {
            return false;
        }
        if (!hasRequestedMembers) {
            hasRequestedMembers = true;
            send(MemberCheck.request(owner, call, memberCheckId()));
        }
        return !hasMembers(record)
                && !record.refused.contains(memberCheckId())
                && !hasPassed(startNanos, MEMBER_CHECK_TIMEOUT);
    }

    private boolean hasMembers(CallRecord record) {
        return record.accepted.contains(memberCheckId());
    }

    private String memberCheckId() {
        return MemberCheck.ID + '-' + connection.index();
    }

    /** A successor that has had the room before would judge the first join by outdated settings. Any other refuses these requests. */
    private void updateStoredRoom(CallRecord record) {
        CallSettings settings = record.settings();
        if (settings.owner() != null
                && settings.isPersistent()
                && !record.isOpenAt(successor)
                && !record.participants().isEmpty()) {
            Seat owner = OwnerVisit.of(record).seat(false);
            settings.restoration(owner, hasMembers(record)).forEach(each -> sendRequest(each.from(), each.query()));
        }
    }

    private boolean needsDeparture(CallRecord record, Seat seat) {
        return seat.isPresent()
                ? seat.mustLeaveFirst(successor) && !seat.offeredTo.equals(successor)
                : !record.isOpenAt(successor) || !seat.instance.equals(successor);
    }

    /** Removes the participants that cannot be taken back, or ends the call. Returns whether it has done so. */
    private boolean removeLost(CallRecord record, List<Seat> participants) {
        List<Seat> gone = participants.stream()
                .filter(seat ->
                        seat.isAwaitedBy(successor) && services.instances().hasSessionEnded(seat))
                .toList();
        if (!gone.isEmpty()) {
            step = forget(gone);
            return true;
        }
        Map<Seat, HandoverOutcome> lost = new LinkedHashMap<>();
        for (Seat seat : participants) {
            HandoverOutcome loss = lossOf(seat);
            if (loss != null) {
                lost.put(seat, loss);
            }
        }
        HandoverOutcome end = record.isOpenAt(successor) ? null : endOf(record, participants, lost.keySet());
        if (end != null) {
            participants.forEach(seat -> lost.putIfAbsent(seat, end));
        }
        if (lost.isEmpty()) {
            return false;
        }
        lost.forEach((seat, loss) -> {
            // A session's own node tells it of a timeout, because there may be no successor.
            if (loss != HandoverOutcome.TIMED_OUT || !seat.isLocal) {
                services.routing().route(Muc.removal(seat.address, seat.user, loss.reason()));
            }
        });
        lost.keySet().forEach(this::sendDeparture);
        step = update(current -> lost.forEach((seat, loss) -> {
            Seat now = current.seat(seat.user);
            if (now != null) {
                now.setOutcome(loss, successor);
                current.onDeparture(seat.user);
            }
        }));
        return true;
    }

    private @Nullable HandoverOutcome lossOf(Seat seat) {
        if (seat.refusedBy.equals(successor)) {
            return HandoverOutcome.REFUSED;
        }
        if (seat.isAwaitedBy(successor)) {
            if (!seat.isLocal) {
                return HandoverOutcome.NOT_REPEATABLE;
            }
            return services.isHeld().test(call, seat.instance) ? null : HandoverOutcome.TIMED_OUT;
        }
        Long requested = roleRequestNanos.get(seat.user);
        return seat.hasHigherRole() && requested != null && hasPassed(requested, CORRECTION_TIMEOUT)
                ? HandoverOutcome.HIGHER_ROLE
                : null;
    }

    /** Returns why a call that is not open yet must end, or null. */
    private @Nullable HandoverOutcome endOf(CallRecord record, List<Seat> participants, Set<Seat> lost) {
        List<Seat> moderators = participants.stream().filter(Seat::isModerator).toList();
        if (!moderators.isEmpty() && lost.containsAll(moderators)) {
            return HandoverOutcome.NO_MODERATOR;
        }
        boolean hasLostUnknownSettings = !record.settings().isComplete()
                && participants.stream().anyMatch(seat -> seat.isPresentAt(successor) && seat.hasCreatedRoom);
        return (record.settings().hasGaps && !record.isHome(services.instances().nameOf(call.domain(), successor)))
                        || hasLostUnknownSettings
                        || requiredRequests.stream().anyMatch(record.refused::contains)
                        || takeover.hasTimedOut()
                ? HandoverOutcome.NOT_RESTORED
                : null;
    }

    private void rebuild(CallRecord record, List<Seat> participants) {
        boolean hasRights = !record.settings().isEmpty()
                || participants.stream().anyMatch(seat -> !seat.role.isEmpty() || !seat.affiliation.isEmpty());
        if (hasRights && !participants.isEmpty() && !isRestored(record, participants)) {
            return;
        }
        step = sendJoins(record, unsent(participants), Integer.MAX_VALUE)
                .thenCompose(isInOrder -> isInOrder
                        ? update(current -> current.open(successor))
                        : CompletableFuture.completedFuture(null));
    }

    /** Sends the first join, and then the settings. Returns whether the successor has accepted both. */
    private boolean isRestored(CallRecord record, List<Seat> participants) {
        List<Seat> candidates = participants.get(0).isModerator()
                ? participants.stream().filter(Seat::isModerator).toList()
                : participants;
        Seat first = firstOf(candidates, seat -> seat.user.equals(restorer));
        first = first != null ? first : firstOf(candidates, seat -> sentJoins.contains(seat.user));
        first = first != null ? first : firstOf(candidates, seat -> seat.isPresentAt(successor));
        if (first == null) {
            Seat offered = firstOf(candidates, seat -> seat.offeredTo.equals(successor));
            step = sendJoins(record, offered == null ? candidates : List.of(offered), 1);
            return false;
        }
        if (!first.isPresentAt(successor)) {
            return false;
        }
        if (!first.user.equals(restorer)) {
            restorer = first.user;
            requiredRequests.clear();
            for (CallSettings.Request request :
                    record.settings().restoration(first, participants, hasMembers(record))) {
                String id = sendRequest(request.from(), request.query());
                if (request.isRequired()) {
                    requiredRequests.add(id);
                }
            }
        }
        return record.accepted.containsAll(requiredRequests);
    }

    private static @Nullable Seat firstOf(List<Seat> seats, Predicate<Seat> condition) {
        return seats.stream().filter(condition).findFirst().orElse(null);
    }

    private List<Seat> unsent(List<Seat> participants) {
        return participants.stream()
                .filter(seat -> seat.isAwaitedBy(successor) && !sentJoins.contains(seat.user))
                .toList();
    }

    /**
     * Sends up to {@code limit} joins in their order. A guest's admission precedes its join.
     *
     * @return false if the sending has stopped at a participant whose join is not at hand yet
     */
    private CompletableFuture<Boolean> sendJoins(CallRecord record, List<Seat> seats, int limit) {
        boolean keepsOrder = !takeover.hasBeenReadyFor(ORDER_TIMEOUT) || !hasPassed(startNanos, ORDER_TIMEOUT);
        Map<Seat, Binding> sessions = new LinkedHashMap<>();
        for (Seat seat : seats) {
            Binding session = services.instances().bindingOf(seat.user);
            if (session != null && !session.waiting() && services.guests().isAdmitted(seat.user, connection)) {
                sessions.put(seat, session);
            } else if (keepsOrder) {
                break;
            }
            if (keepsOrder && sessions.size() == limit) {
                break;
            }
        }
        return services.joins().fetch(call, List.copyOf(sessions.values())).thenCompose(joins -> {
            List<Seat> gone = new ArrayList<>();
            int sent = 0;
            for (Map.Entry<Seat, Binding> each : sessions.entrySet()) {
                String session = each.getValue().session();
                Presence join = joins.get(session);
                if (sent == limit || (join == null && keepsOrder)) {
                    break;
                }
                if (join != null && join.type() == Presence.Type.UNAVAILABLE) {
                    gone.add(each.getKey());
                } else if (join != null) {
                    Presence current =
                            CallJoin.withPassword(join, record.settings().password());
                    services.routing().sendJoin(connection, current, session);
                    sentJoins.add(each.getKey().user);
                    sent++;
                }
            }
            boolean isInOrder = !keepsOrder || sent + gone.size() == seats.size();
            return forget(gone).thenApply(done -> isInOrder);
        });
    }

    /** Handles participants that have left since their instance has ended. */
    private CompletableFuture<Void> forget(List<Seat> gone) {
        gone.forEach(this::sendDeparture);
        return gone.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : update(current -> gone.forEach(seat -> current.onDeparture(seat.user)));
    }

    /**
     * Asks for each role that differs, and asks again if the sender has left or a better one has arrived. A participant keeps a lower
     * role if the successor does not raise it in time.
     */
    private CompletableFuture<Void> restoreRoles(CallRecord record, List<Seat> participants) {
        List<Seat> present = participants.stream()
                .filter(seat -> seat.isPresentAt(successor))
                .toList();
        Seat moderator = firstOf(present, seat -> seat.grantedRole.equals("moderator"));
        // Only owners and admins may appoint moderators (XEP-0045 9.6), unless the program has no affiliations.
        Jid owner = record.settings().owner();
        boolean hasAffiliations = owner != null && record.settings().isPrivileged(owner);
        boolean needsOwner = moderator == null || (hasAffiliations && Muc.rank(moderator.grantedAffiliation) == 0);
        OwnerVisit visit = owner != null && needsOwner ? OwnerVisit.of(record) : null;
        Jid sender = visit != null ? visit.visitor() : moderator == null ? null : moderator.user;
        List<Element> queries = new ArrayList<>();
        List<Jid> lowered = new ArrayList<>();
        // The sender's own role comes last, because the sender may lose it.
        for (Seat seat : present.stream()
                .filter(Seat::hasOtherRole)
                .sorted(Comparator.comparing(each -> each.equals(moderator)))
                .toList()) {
            Long requested =
                    roleRequestNanos.putIfAbsent(seat.user, services.timers().nanos());
            String nickname = seat.address.resource();
            if (sender != null && nickname != null && !sender.equals(roleRequesters.put(seat.user, sender))) {
                queries.add(Muc.adminQuery("nick", nickname, "role", seat.role.isEmpty() ? "participant" : seat.role));
            } else if (requested != null && hasPassed(requested, CORRECTION_TIMEOUT)) {
                lowered.add(seat.user);
            }
        }
        if (sender != null && !queries.isEmpty()) {
            sendRequests(sender, visit, queries);
        }
        return lowered.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : update(current -> current.participants().stream()
                        .filter(seat -> lowered.contains(seat.user) && seat.hasOtherRole() && !seat.hasHigherRole())
                        .forEach(seat -> {
                            seat.role = seat.grantedRole;
                            seat.setOutcome(HandoverOutcome.LOWER_ROLE, successor);
                        }));
    }

    private boolean isWaitingElsewhere(Seat seat) {
        return seat.state == Seat.State.JOINING && !seat.instance.equals(successor);
    }

    /** An unconfirmed join is never repeated, because the successor may lack the waiting room. */
    private CompletableFuture<Void> dismissWaitingUsers(CallRecord record) {
        if (openNanos == null) {
            openNanos = services.timers().nanos();
        }
        List<Seat> waiting =
                record.seats().stream().filter(this::isWaitingElsewhere).toList();
        if (waiting.isEmpty() || !hasPassed(openNanos, CORRECTION_TIMEOUT)) {
            return CompletableFuture.completedFuture(null);
        }
        List<Binding> sessions = waiting.stream()
                .flatMap(seat -> Stream.ofNullable(services.instances().bindingOf(seat.user)))
                .toList();
        return services.joins()
                .fetch(call, sessions)
                .thenCompose(joins -> dismiss(waiting.stream()
                        .filter(seat -> takeover.hasTimedOut() || hasNothingInFlight(seat, joins))
                        .toList()));
    }

    /** A user whose join is still in flight would enter the call after its dismissal. */
    private boolean hasNothingInFlight(Seat seat, Map<String, Presence> joins) {
        Binding session = services.instances().bindingOf(seat.user);
        Presence join = session == null ? null : joins.get(session.session());
        return session == null || (join != null && join.type() == Presence.Type.AVAILABLE);
    }

    private CompletableFuture<Void> dismiss(List<Seat> waiting) {
        waiting.forEach(seat -> services.routing()
                .route(Presence.of(Presence.Type.ERROR, seat.address, seat.user, JOIN_AGAIN.element())));
        return waiting.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : update(current -> waiting.stream()
                        .flatMap(seat -> Stream.ofNullable(current.seat(seat.user)))
                        .filter(this::isWaitingElsewhere)
                        .forEach(seat -> current.onDeparture(seat.user)));
    }

    private boolean hasPassed(long sinceNanos, Duration time) {
        return services.timers().nanos() - sinceNanos >= time.toNanos();
    }

    private void sendDeparture(Seat seat) {
        send(Presence.of(Presence.Type.UNAVAILABLE, seat.user, seat.address));
    }

    private void sendRequests(Jid sender, @Nullable OwnerVisit visit, List<Element> queries) {
        if (visit != null) {
            send(visit.join());
        }
        queries.forEach(query -> sendRequest(sender, query));
        if (visit != null) {
            send(visit.departure());
        }
    }

    private String sendRequest(Jid from, Element query) {
        String id = ID_PREFIX + connection.index() + '-' + ++requests;
        send(Iq.of(Iq.Type.SET, from, call, id, query));
        return id;
    }

    private void send(Stanza stanza) {
        services.routing().write(connection, stanza);
    }

    private CompletableFuture<Void> update(Consumer<CallRecord> update) {
        return services.records().update(call, update);
    }
}

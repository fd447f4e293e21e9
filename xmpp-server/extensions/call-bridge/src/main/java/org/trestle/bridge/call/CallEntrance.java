package org.trestle.bridge.call;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.call.HostedCall.Departure;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.Seat.Role;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/** Decides who enters one call, who waits and who is refused. Confined to the bridge's event loop. */
final class CallEntrance {
    static final int MAX_WAITING = 50;
    static final int MAX_SEATS_PER_ACCOUNT = 3;
    static final StanzaError FULL = StanzaError.of(Condition.RESOURCE_CONSTRAINT, "this call is full");

    /**
     * A request to join, with a verified ticket.
     *
     * @param receipt the signed receipt for the ticket
     * @param holdsSeat whether the client asks to keep its seat when its session ends
     */
    record Request(FullJid client, AdmissionTicket ticket, String receipt, ParticipantState state, boolean holdsSeat) {}

    private final HostedCall call;
    private final CallSeats seats;
    private final int capacity;
    private final LongSupplier nanoTime;

    /**
     * Until this time, a ticket for rejoining stands in for a seat. That is needed when the call's row is an old one,
     * without seats.
     */
    private final long trustsReentryUntilNanos;

    CallEntrance(HostedCall call, int capacity, boolean seatsKnown, LongSupplier nanoTime) {
        this.call = call;
        this.seats = call.seats;
        this.capacity = capacity;
        this.nanoTime = nanoTime;
        this.trustsReentryUntilNanos = nanoTime.getAsLong() + (seatsKnown ? 0 : CallSeats.HELD.toNanos());
    }

    /** Lets a client enter or wait. Returns why it may do neither, or null. */
    @Nullable
    StanzaError join(Request request) {
        AdmissionTicket ticket = request.ticket();
        if (!ticket.owner() && call.hasRemoved(ticket.account())) {
            return StanzaError.of(Condition.FORBIDDEN, "a moderator has removed you from this call");
        }
        CallSeats.Entry seat = seats.find(ticket.nickname());
        if (seat == null ? !call.rules().accepts(ticket.grant()) : !call.rules().keeps(seat.nickname, ticket.grant())) {
            return StanzaError.of(Condition.NOT_AUTHORIZED, "the link or the passcode is no longer valid");
        }
        boolean trusted = ticket.kind() == AdmissionTicket.Kind.REENTRY
                && trustsReentryUntilNanos - nanoTime.getAsLong() > 0
                && !call.hasEnded(ticket.nickname());
        if (seat == null && !ticket.owner() && !trusted && call.rules().locked()) {
            return StanzaError.of(Condition.NOT_ALLOWED, "this call is locked");
        }
        Role role =
                seat != null ? seat.role : call.rules().makesWait(ticket) && !trusted ? Role.WAITING : Role.PARTICIPANT;
        role = ticket.owner() ? Role.OWNER : role == Role.OWNER ? Role.PARTICIPANT : role;
        CallParticipant sameClient = call.sender(request.client());
        if (sameClient != null && sameClient.seat != seat) {
            call.leave(sameClient, Departure.LEFT);
        }
        StanzaError refusal = seat == null ? makeRoomInAccount(ticket) : null;
        refusal = refusal != null ? refusal : makeRoom(ticket, seat, role);
        if (refusal != null) {
            return refusal;
        }
        seat = seat != null ? seat : seats.add(ticket.nickname());
        call.vacateFor(seat, request.client());
        seat.role = role;
        seat.grant = ticket.grant();
        seat.account = ticket.account();
        call.occupy(new CallParticipant(request, seat, nanoTime.getAsLong()));
        return null;
    }

    /** Gives up the vacant seats of an account that asks for a new one, so that one account cannot reserve the call. */
    private @Nullable StanzaError makeRoomInAccount(AdmissionTicket ticket) {
        seats.matching(seat -> seat.occupant == null && seat.account.equals(ticket.account()))
                .forEach(seats::remove);
        List<CallSeats.Entry> own = seats.matching(seat -> seat.account.equals(ticket.account()));
        if (own.size() < MAX_SEATS_PER_ACCOUNT) {
            return null;
        }
        if (ticket.owner()) {
            call.end(own.get(0), Departure.REPLACED);
            return null;
        }
        return StanzaError.of(
                Condition.RESOURCE_CONSTRAINT, "your account is in this call " + own.size() + " times already");
    }

    private @Nullable StanzaError makeRoom(AdmissionTicket ticket, CallSeats.@Nullable Entry seat, Role role) {
        if (role == Role.WAITING) {
            return seat != null && seat.occupant != null ? null : makeRoomInQueue(ticket.network());
        }
        boolean reserved = seat != null && seats.isTaken(seat);
        if (role == Role.OWNER) {
            if (!reserved && seats.matching(seats::isTaken).size() > capacity) {
                // The owner's extra seat is in use, perhaps by a session that the owner has lost.
                seats.matching(other -> other.role == Role.OWNER && seats.isTaken(other)).stream()
                        .findFirst()
                        .ifPresent(other -> call.end(other, Departure.REPLACED));
            }
            return null;
        }
        // A reservation does not help if the call has moved to a bridge with a lower capacity.
        long others = call.participants().stream()
                .filter(other -> !other.isOwner() && other.seat != seat)
                .count();
        return (reserved ? others >= capacity : isFull()) ? FULL : null;
    }

    /** In a full waiting room, the network with the most guests gives up its newest guest to a network with fewer. */
    private @Nullable StanzaError makeRoomInQueue(String network) {
        List<CallParticipant> waiting = seats.waiting();
        if (waiting.size() < MAX_WAITING) {
            return null;
        }
        Map<String, List<CallParticipant>> byNetwork = waiting.stream()
                .collect(Collectors.groupingBy(guest -> guest.ticket().network()));
        List<CallParticipant> largest = byNetwork.values().stream()
                .max(Comparator.comparingInt(List::size))
                .orElseThrow();
        if (largest.size() <= byNetwork.getOrDefault(network, List.of()).size() + 1) {
            return StanzaError.of(Condition.RESOURCE_CONSTRAINT, "the waiting room is full");
        }
        call.leave(largest.getLast(), Departure.REFUSED);
        return null;
    }

    private boolean isFull() {
        return seats.matching(seats::isTaken).size() >= capacity || call.media().isSaturated();
    }

    /** Lets a waiting guest in. Returns false if the call is full. */
    boolean admit(CallParticipant guest) {
        if (isFull()) {
            return false;
        }
        guest.seat.role = Role.PARTICIPANT;
        call.occupy(guest);
        return true;
    }

    /** Admits the guests who still wait although the rules no longer require it, as far as there are seats. */
    void admitIfOpen() {
        if (!call.rules().locked()) {
            seats.waiting().stream()
                    .filter(guest -> !call.rules().makesWait(guest.ticket()))
                    .forEach(this::admit);
        }
    }
}

package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunWriter;

/**
 * Handles Refresh requests (RFC 8656 section 8.2), including those of a client that has moved (RFC 8016 section 3.2).
 */
final class RefreshHandler {
    private final Relay.Dependencies dependencies;
    private final TurnResponder answers;
    private final AllocationTable allocations;
    private final MobilityTickets tickets;
    private final AllocateHandler allocate;

    RefreshHandler(
            Relay.Dependencies dependencies,
            TurnResponder answers,
            AllocationTable allocations,
            MobilityTickets tickets,
            AllocateHandler allocate) {
        this.dependencies = dependencies;
        this.answers = answers;
        this.allocations = allocations;
        this.tickets = tickets;
        this.allocate = allocate;
    }

    void handle(AuthenticatedRequest request) {
        StunMessage message = request.message();
        Allocation allocation = request.leg().allocation;
        byte[] ticket = message.value(AttributeType.MOBILITY_TICKET);
        boolean moves = false;
        if (allocation == null && ticket != null) {
            moves = true;
            allocation = moved(request, ticket);
            if (allocation == null) {
                return;
            }
        }
        if (allocation == null || !allocation.isOpen(dependencies.clock().nanos())) {
            answers.refuse(request, RelayRefusal.ALLOCATION_MISMATCH, "no allocation to refresh");
            return;
        }
        if (!allocation.user().username().equals(request.proof().user().username())) {
            answers.refuse(request, RelayRefusal.WRONG_CREDENTIALS, "");
            return;
        }
        refresh(request, allocation, moves);
    }

    /**
     * Handles a MOBILITY-TICKET (RFC 8016) that arrived on a new five-tuple, and returns the allocation that it
     * identifies. If the ticket is not acceptable, this method sends the error response and returns null.
     */
    private @Nullable Allocation moved(AuthenticatedRequest request, byte[] ticket) {
        if (!dependencies.settings().mobility()) {
            answers.refuse(request, RelayRefusal.MOBILITY_FORBIDDEN, "");
            return null;
        }
        if (!MobilityTickets.isTicket(ticket)) {
            answers.refuse(request, RelayRefusal.BAD_REQUEST, "MOBILITY-TICKET that this relay did not issue");
            return null;
        }
        Allocation found = MobilityTickets.find(ticket, allocations);
        if (found == null) {
            answers.refuse(
                    request, RelayRefusal.ALLOCATION_MISMATCH, "the allocation of this MOBILITY-TICKET has ended");
        } else if (!MobilityTickets.isNewest(ticket, found)) {
            answers.refuse(request, RelayRefusal.BAD_REQUEST, "MOBILITY-TICKET that was already used or is forged");
            return null;
        }
        return found;
    }

    private void refresh(AuthenticatedRequest request, Allocation allocation, boolean moved) {
        StunMessage message = request.message();
        long requestedSeconds = message.number(AttributeType.LIFETIME, 4, 4);
        long wantedFamily = message.number(AttributeType.REQUESTED_ADDRESS_FAMILY, 1, 4);
        boolean hasFamily = message.has(AttributeType.REQUESTED_ADDRESS_FAMILY);
        if ((requestedSeconds < 0 && message.has(AttributeType.LIFETIME)) || (wantedFamily < 0 && hasFamily)) {
            answers.refuse(
                    request, RelayRefusal.BAD_REQUEST, "LIFETIME or REQUESTED-ADDRESS-FAMILY of the wrong length");
            return;
        }
        AddressFamily family = null;
        if (hasFamily) {
            family = AddressFamily.of((int) wantedFamily);
            if (family == null || !allocation.has(family)) {
                answers.refuse(request, RelayRefusal.PEER_FAMILY, "the allocation has no address of this family");
                return;
            }
        }
        if (moved) {
            allocations.move(allocation, request.leg());
        }
        int lifetime = requestedSeconds == 0 ? 0 : allocate.lifetime(requestedSeconds);
        StunWriter answer = answers.success(request).number(AttributeType.LIFETIME, lifetime);
        if (lifetime == 0) {
            answers.send(request);
            delete(allocation, family);
            return;
        }
        allocation.extend(family, dependencies.clock().nanos() + lifetime * 1_000_000_000L);
        if (moved) {
            byte[] next = tickets.create(allocation.id());
            allocation.ticket = next;
        }
        if (allocation.ticket != null && message.has(AttributeType.MOBILITY_TICKET)) {
            answer.value(AttributeType.MOBILITY_TICKET, allocation.ticket);
        }
        answers.send(request);
    }

    /**
     * Deletes the allocation. If the request names one address family and the allocation also has an address of the
     * other family, only the named family's address is released.
     */
    private void delete(Allocation allocation, @Nullable AddressFamily family) {
        if (family == null || !allocation.isDual()) {
            allocations.end(allocation, "the client ended it");
        } else {
            allocations.releaseFamily(allocation, family);
        }
    }
}

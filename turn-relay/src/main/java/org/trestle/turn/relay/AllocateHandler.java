package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.ErrorCode;
import org.trestle.turn.stun.StunWriter;

/**
 * Handles Allocate requests: RFC 8656 section 7.2, with the checks in the specified order, RFC 6062 section 5.1 and RFC
 * 8016 section 3.1.
 */
final class AllocateHandler {
    private final Relay.Dependencies dependencies;
    private final TurnResponder answers;
    private final AllocationTable allocations;
    private final RelaySocketAllocator endpoints;
    private final PortReservations reservations;
    private final MobilityTickets tickets;
    private @Nullable TransportAddress advertisedIpv4;
    private @Nullable TransportAddress advertisedIpv6;

    AllocateHandler(
            Relay.Dependencies dependencies,
            TurnResponder answers,
            AllocationTable allocations,
            RelaySocketAllocator endpoints,
            PortReservations reservations,
            MobilityTickets tickets) {
        this.dependencies = dependencies;
        this.answers = answers;
        this.allocations = allocations;
        this.endpoints = endpoints;
        this.reservations = reservations;
        this.tickets = tickets;
        advertise(dependencies.settings().publicIpv4(), dependencies.settings().publicIpv6());
    }

    /** Sets the IP addresses that are advertised to clients in new relayed addresses. */
    void advertise(@Nullable TransportAddress ipv4, @Nullable TransportAddress ipv6) {
        advertisedIpv4 = ipv4;
        advertisedIpv6 = ipv6;
    }

    private @Nullable TransportAddress advertisedAddress(AddressFamily family) {
        return family == AddressFamily.IPV4 ? advertisedIpv4 : advertisedIpv6;
    }

    void handle(AuthenticatedRequest request) {
        Allocation existing = request.leg().allocation;
        if (existing != null && existing.isOpen(dependencies.clock().nanos())) {
            if (existing.wasCreatedBy(request)) {
                succeed(request, existing);
            } else {
                answers.refuse(request, RelayRefusal.ALLOCATION_MISMATCH, "this five-tuple has an allocation already");
            }
            return;
        }
        if (existing != null) {
            allocations.end(existing, "its lifetime expired");
        }
        AllocateRequest parsed = new AllocateRequest(request.message());
        RelayRefusal validate = validate(parsed, request);
        if (validate != null) {
            answers.refuse(request, validate, parsed.errorDetail);
        } else if (dependencies.alternates().isDraining()) {
            refuseWhileDraining(request);
        } else {
            allocate(request, parsed);
        }
    }

    private void refuseWhileDraining(AuthenticatedRequest request) {
        TransportAddress alternate =
                dependencies.alternates().alternateFor(request.leg().fiveTuple());
        if (alternate == null) {
            answers.refuse(request, RelayRefusal.DRAINING_ALONE, "");
        } else {
            redirect(request, RelayRefusal.DRAINING, RelayRefusal.DRAINING.description(), alternate);
        }
    }

    private void redirect(
            AuthenticatedRequest request, RelayRefusal reason, String detail, TransportAddress alternate) {
        answers.tryAlternate(
                request, reason, detail, alternate, dependencies.alternates().nameAt(alternate));
    }

    private @Nullable RelayRefusal validate(AllocateRequest parsed, AuthenticatedRequest request) {
        if (parsed.transport < 0 || parsed.malformed) {
            return badRequest(parsed, parsed.malformed ? "an attribute of the wrong length" : "no REQUESTED-TRANSPORT");
        }
        if (!parsed.isUdp() && !(parsed.isTcp() && dependencies.settings().tcpRelay())) {
            return RelayRefusal.UNSUPPORTED_TRANSPORT;
        }
        if (parsed.isTcp()
                && (!request.leg().transport().isStream()
                        || parsed.hasEvenPort
                        || parsed.hasToken
                        || parsed.dontFragment)) {
            return badRequest(
                    parsed, "a TCP allocation over UDP, or with an attribute that is valid only for UDP allocations");
        }
        if (parsed.hasToken && (parsed.hasEvenPort || parsed.hasFamily || parsed.hasAdditional)) {
            return badRequest(parsed, "RESERVATION-TOKEN with EVEN-PORT or an address family");
        }
        return validateFamilyAndTicket(parsed);
    }

    private @Nullable RelayRefusal validateFamilyAndTicket(AllocateRequest parsed) {
        if (parsed.hasAdditional
                && (parsed.hasFamily
                        || parsed.reserves()
                        || parsed.isTcp()
                        || parsed.additional != AddressFamily.IPV6.number())) {
            return badRequest(parsed, "ADDITIONAL-ADDRESS-FAMILY that is not IPv6, or with an incompatible attribute");
        }
        AddressFamily family = family(parsed);
        if (family == null || (!parsed.hasToken && !parsed.hasAdditional && !offers(family))) {
            return RelayRefusal.ADDRESS_FAMILY;
        }
        if (parsed.ticketLength > 0) {
            return badRequest(parsed, "MOBILITY-TICKET that is not empty");
        }
        return parsed.ticketLength == 0 && !dependencies.settings().mobility() ? RelayRefusal.MOBILITY_FORBIDDEN : null;
    }

    private static RelayRefusal badRequest(AllocateRequest parsed, String errorDetail) {
        parsed.errorDetail = errorDetail;
        return RelayRefusal.BAD_REQUEST;
    }

    private static @Nullable AddressFamily family(AllocateRequest parsed) {
        return parsed.hasFamily ? AddressFamily.of((int) parsed.family) : AddressFamily.IPV4;
    }

    private boolean offers(AddressFamily family) {
        return advertisedAddress(family) != null && dependencies.sockets().supports(family);
    }

    private void allocate(AuthenticatedRequest request, AllocateRequest parsed) {
        TransportAddress client = request.leg().fiveTuple().client();
        Principal account = request.proof().user().payerAt(client);
        PortReservations.ClaimedSocket reserved = null;
        if (parsed.hasToken) {
            reserved = reserved(request, account.name());
            if (reserved == null) {
                answers.refuse(request, RelayRefusal.RESERVATION_GONE, "");
                return;
            }
        }
        RelayRefusal full = dependencies.quotas().acquire(account, client);
        if (full != null) {
            endpoints.close(reserved == null ? null : reserved.socket());
            refuse(request, full, "");
            return;
        }
        if (reserved == null && !dependencies.sockets().admitsPort()) {
            dependencies.quotas().release(account, client);
            refuse(request, RelayRefusal.NO_PORTS, RelayRefusal.NO_FILES);
            return;
        }
        Allocation allocation = allocations.create(request);
        RelayRefusal noSocket = null;
        if (reserved == null) {
            noSocket = open(parsed, allocation);
        } else {
            use(allocation, reserved.family(), reserved.socket());
        }
        if (noSocket != null) {
            dependencies.quotas().release(account, client);
            refuse(request, noSocket, "");
            return;
        }
        begin(request, parsed, allocation);
    }

    /**
     * Refuses a request or, if this relay is full, redirects it to a relay with free capacity. RFC 8656 section 7.2
     * allows a redirect at any point.
     */
    private void refuse(AuthenticatedRequest request, RelayRefusal reason, String detail) {
        boolean full = reason == RelayRefusal.NO_PORTS || reason == RelayRefusal.TOTAL_QUOTA;
        TransportAddress other = full
                ? dependencies.alternates().alternateWithCapacity(request.leg().fiveTuple())
                : null;
        if (other == null) {
            answers.refuse(request, reason, detail);
        } else {
            redirect(request, RelayRefusal.FULL, detail.isEmpty() ? reason.description() : detail, other);
        }
    }

    /**
     * Claims the socket that was reserved for the request's RESERVATION-TOKEN. The reservation then no longer counts
     * against the account's quota.
     */
    private PortReservations.@Nullable ClaimedSocket reserved(AuthenticatedRequest request, String account) {
        int at = request.message().find(AttributeType.RESERVATION_TOKEN);
        long token = request.message().bytes().getLong(at);
        return reservations.claim(token, account, dependencies.clock().nanos());
    }

    private void begin(AuthenticatedRequest request, AllocateRequest parsed, Allocation allocation) {
        allocation.grantedSeconds = lifetime(parsed.lifetime);
        allocation.extend(null, dependencies.clock().nanos() + allocation.grantedSeconds * 1_000_000_000L);
        if (parsed.ticketLength == 0) {
            allocation.ticket = tickets.create(allocation.id());
        }
        attachSockets(allocation);
        allocations.open(allocation);
        succeed(request, allocation);
    }

    private static void attachSockets(Allocation allocation) {
        if (allocation.ipv4 != null) {
            allocation.ipv4.allocation = allocation;
        }
        if (allocation.ipv6 != null) {
            allocation.ipv6.allocation = allocation;
        }
        if (allocation.listener != null) {
            allocation.listener.allocation = allocation;
        }
    }

    /** Returns the requested lifetime, clamped between the default and the maximum (RFC 8656 section 7.2). */
    int lifetime(long requestedSeconds) {
        int minimum = dependencies.settings().defaultLifetime();
        return requestedSeconds < minimum
                ? minimum
                : (int) Math.min(requestedSeconds, dependencies.settings().maxLifetime());
    }

    private @Nullable RelayRefusal open(AllocateRequest parsed, Allocation allocation) {
        AddressFamily family = family(parsed);
        if (parsed.hasAdditional) {
            return openBoth(parsed, allocation);
        }
        if (family == null) {
            return RelayRefusal.ADDRESS_FAMILY;
        }
        if (parsed.isTcp()) {
            allocation.listener = endpoints.listen(family);
            if (allocation.listener != null) {
                advertise(allocation, family, allocation.listener.port());
            }
            return allocation.listener == null ? RelayRefusal.NO_PORTS : null;
        }
        if (parsed.reserves()) {
            return openPair(allocation, family);
        }
        RelaySocket socket = openEvenOrAny(parsed, family);
        if (socket == null) {
            return RelayRefusal.NO_PORTS;
        }
        use(allocation, family, socket);
        return null;
    }

    /**
     * Opens an even port for the allocation and reserves the next higher port (EVEN-PORT with the R bit). The
     * reservation counts against the user's quota like an allocation, so that one user cannot reserve all ports.
     */
    private @Nullable RelayRefusal openPair(Allocation allocation, AddressFamily family) {
        TransportAddress client = allocation.openedFrom();
        Principal account = allocation.user().payerAt(client);
        RelayRefusal full = dependencies.quotas().acquire(account, client);
        if (full != null) {
            return full;
        }
        RelaySocketAllocator.Pair pair = endpoints.openPair(family);
        if (pair == null) {
            dependencies.quotas().release(account, client);
            return RelayRefusal.NO_PORTS;
        }
        allocation.reservationToken = reservations.reserve(
                pair.next(), family, account, client, dependencies.clock().nanos());
        use(allocation, family, pair.even());
        return null;
    }

    /**
     * Opens a socket for each address family. The allocation succeeds if at least one socket opens, and
     * ADDRESS-ERROR-CODE then reports why the other failed (RFC 8656 section 7.2).
     */
    private @Nullable RelayRefusal openBoth(AllocateRequest parsed, Allocation allocation) {
        for (AddressFamily family : AddressFamily.values()) {
            boolean offered = offers(family);
            RelaySocket socket = offered ? openEvenOrAny(parsed, family) : null;
            if (socket != null) {
                use(allocation, family, socket);
            } else {
                allocation.failedFamily = family;
                allocation.addressError =
                        offered ? ErrorCode.INSUFFICIENT_CAPACITY : ErrorCode.ADDRESS_FAMILY_NOT_SUPPORTED;
            }
        }
        if (allocation.ipv4 != null || allocation.ipv6 != null) {
            return null;
        }
        return offers(AddressFamily.IPV4) || offers(AddressFamily.IPV6)
                ? RelayRefusal.NO_PORTS
                : RelayRefusal.ADDRESS_FAMILY;
    }

    private @Nullable RelaySocket openEvenOrAny(AllocateRequest parsed, AddressFamily family) {
        return parsed.hasEvenPort ? endpoints.openEven(family) : endpoints.open(family);
    }

    private void use(Allocation allocation, AddressFamily family, RelaySocket socket) {
        if (family == AddressFamily.IPV4) {
            allocation.ipv4 = socket;
        } else {
            allocation.ipv6 = socket;
        }
        advertise(allocation, family, socket.port());
    }

    private void advertise(Allocation allocation, AddressFamily family, int port) {
        TransportAddress address = advertisedAddress(family);
        if (address == null) {
            throw new IllegalStateException("a socket of " + family + " was opened without a public address for it");
        }
        if (allocation.relayed == null) {
            allocation.relayed = address.withPort(port);
        } else {
            allocation.relayedIpv6 = address.withPort(port);
        }
    }

    private void succeed(AuthenticatedRequest request, Allocation allocation) {
        StunWriter answer = answers.success(request);
        if (allocation.relayed != null) {
            answer.xorAddress(AttributeType.XOR_RELAYED_ADDRESS, allocation.relayed);
        }
        if (allocation.relayedIpv6 != null) {
            answer.xorAddress(AttributeType.XOR_RELAYED_ADDRESS, allocation.relayedIpv6);
        }
        answer.number(AttributeType.LIFETIME, allocation.grantedSeconds)
                .xorAddress(
                        AttributeType.XOR_MAPPED_ADDRESS,
                        request.leg().fiveTuple().client());
        if (allocation.failedFamily != null && allocation.addressError != null) {
            answer.addressError(allocation.failedFamily, allocation.addressError);
        }
        if (allocation.reservationToken != 0) {
            answer.longNumber(AttributeType.RESERVATION_TOKEN, allocation.reservationToken);
        }
        if (allocation.ticket != null) {
            answer.value(AttributeType.MOBILITY_TICKET, allocation.ticket);
        }
        answers.send(request);
    }
}

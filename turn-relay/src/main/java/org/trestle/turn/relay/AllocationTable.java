package org.trestle.turn.relay;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;
import org.trestle.turn.relay.RelayCounters.Count;

/** Holds the allocations of one relay and manages their life cycle. */
final class AllocationTable {
    private static final AtomicLong IDS = new AtomicLong();

    private final Relay.Dependencies dependencies;
    private final RelayCounters counters;
    private final RelaySocketAllocator endpoints;
    private final TcpPeerHandler tcpPeers;
    private final List<Allocation> all = new ArrayList<>();
    /** The allocations that may move to another five-tuple (RFC 8016), by ID. */
    private final Map<Long, Allocation> mobile = new HashMap<>();

    AllocationTable(
            Relay.Dependencies dependencies,
            RelayCounters counters,
            RelaySocketAllocator endpoints,
            TcpPeerHandler tcpPeers) {
        this.dependencies = dependencies;
        this.counters = counters;
        this.endpoints = endpoints;
        this.tcpPeers = tcpPeers;
    }

    /**
     * Creates an allocation that has no sockets yet and is not in the table. The caller adds it to the table with
     * {@link #open}.
     */
    Allocation create(AuthenticatedRequest request) {
        long rate = dependencies.settings().bytesPerSecond();
        Principal payer =
                request.proof().user().payerAt(request.leg().fiveTuple().client());
        return new Allocation(
                IDS.incrementAndGet(),
                request,
                BandwidthLimiter.of(rate),
                dependencies.quotas().bandwidth(payer.name()),
                dependencies.clock().epochMillis());
    }

    void open(Allocation allocation) {
        allocation.index = all.size();
        all.add(allocation);
        if (allocation.ticket != null) {
            mobile.put(allocation.id(), allocation);
        }
        attach(allocation, allocation.leg);
        counters.add(Count.ALLOCATIONS_OPENED, 1);
        counters.add(Count.ALLOCATIONS_NOW, 1);
        counters.add(allocation.leg.fiveTuple().transport(), 1);
        dependencies.events().opened(allocation.view(dependencies.clock().nanos()));
    }

    /** Moves {@code allocation} to another five-tuple (RFC 8016). */
    void move(Allocation allocation, TurnClientTransport leg) {
        counters.add(allocation.leg.fiveTuple().transport(), -1);
        counters.add(leg.fiveTuple().transport(), 1);
        detach(allocation);
        attach(allocation, leg);
    }

    @Nullable
    Allocation findMobile(long id) {
        return mobile.get(id);
    }

    void end(Allocation allocation, String reason) {
        if (allocation.index < 0) {
            return;
        }
        AllocationView last = allocation.view(dependencies.clock().nanos());
        Allocation moved = all.removeLast();
        if (moved != allocation) {
            all.set(allocation.index, moved);
            moved.index = allocation.index;
        }
        allocation.index = -1;
        mobile.remove(allocation.id());
        tcpPeers.end(allocation);
        endpoints.close(allocation.ipv4);
        endpoints.close(allocation.ipv6);
        endpoints.close(allocation.listener);
        detach(allocation);
        dependencies.quotas().release(allocation.user().payerAt(allocation.openedFrom()), allocation.openedFrom());
        counters.add(Count.ALLOCATIONS_NOW, -1);
        counters.add(allocation.leg.fiveTuple().transport(), -1);
        dependencies.events().closed(last, reason);
    }

    /** Releases one address of a dual allocation and keeps the other. */
    void releaseFamily(Allocation allocation, AddressFamily family) {
        if (family == AddressFamily.IPV4) {
            endpoints.close(allocation.ipv4);
            allocation.ipv4 = null;
            allocation.relayed = allocation.relayedIpv6;
        } else {
            endpoints.close(allocation.ipv6);
            allocation.ipv6 = null;
        }
        allocation.relayedIpv6 = null;
    }

    void tick(long now) {
        long millis = dependencies.clock().epochMillis();
        for (int i = all.size() - 1; i >= 0; i--) {
            Allocation allocation = all.get(i);
            if (!allocation.isOpen(now)) {
                end(allocation, "its lifetime expired");
            } else if (allocation.user().expiresAtMillis() <= millis) {
                end(allocation, "its credential has expired");
            } else if (dependencies
                    .credentials()
                    .hasRevokedLogin(allocation.user().username())) {
                end(allocation, "the login that obtained its credential was revoked");
            } else {
                sweep(allocation, now);
            }
        }
    }

    private void sweep(Allocation allocation, long now) {
        AddressFamily expired = allocation.expiredFamily(now);
        if (expired != null) {
            releaseFamily(allocation, expired);
        }
        allocation.channels.sweep(now);
        allocation.permissions.sweep(now);
    }

    void forEach(Consumer<AllocationView> reader) {
        long now = dependencies.clock().nanos();
        all.forEach(allocation -> reader.accept(allocation.view(now)));
    }

    boolean end(long id, String reason) {
        for (Allocation allocation : all) {
            if (allocation.id() == id) {
                end(allocation, reason);
                return true;
            }
        }
        return false;
    }

    int endDatagramsTo(TransportAddress server, String reason) {
        List<Allocation> ending = all.stream()
                .filter(allocation -> !allocation.leg.transport().isStream()
                        && allocation.leg.fiveTuple().server().equals(server))
                .toList();
        ending.forEach(allocation -> end(allocation, reason));
        return ending.size();
    }

    void close(String reason) {
        while (!all.isEmpty()) {
            end(all.getLast(), reason);
        }
    }

    private static void attach(Allocation allocation, TurnClientTransport leg) {
        allocation.leg = leg;
        leg.allocation = allocation;
        leg.retained();
    }

    private static void detach(Allocation allocation) {
        if (allocation.leg.allocation == allocation) {
            allocation.leg.allocation = null;
            allocation.leg.released();
        }
    }
}

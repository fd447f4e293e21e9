package org.trestle.turn.relay;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * Lets allocations behind a 1:1 NAT reach each other even if the NAT does not support hairpinning. Traffic to the
 * public address of a known relay is sent to that relay's private address instead. In the other direction, the client
 * sees the public address as the source. The peer access rules are applied to the address that the client specified,
 * before any translation.
 *
 * <p>Immutable. Lookups allocate no objects.
 */
public final class NatBypassRoutes {
    public static final NatBypassRoutes NONE = new NatBypassRoutes(List.of());

    private final NatBypassRoute[] routes;

    /**
     * Creates a routing table in which the first matching route applies. Routes whose public and private addresses are
     * equal need no translation and are dropped.
     */
    public NatBypassRoutes(List<NatBypassRoute> routes) {
        this.routes = routes.stream()
                .filter(route -> !is(
                        route.advertised(), route.bound().high(), route.bound().low()))
                .toArray(NatBypassRoute[]::new);
    }

    /**
     * Returns the private address to use instead of this peer's public address, or null if the peer needs no
     * translation. Only the IP part of the result is meaningful.
     */
    public @Nullable TransportAddress destinationFor(long high, long low, int port) {
        for (NatBypassRoute route : routes) {
            if (route.covers(port) && is(route.advertised(), high, low)) {
                return route.bound();
            }
        }
        return null;
    }

    /**
     * Translates the source of a packet from a relay's private address to that relay's public address, which is the one
     * that the client knows. Returns null if no translation applies. Only the IP part of the result is meaningful.
     *
     * <p>The sender could also be a media server that shares the relay's host and port range. The address is therefore
     * translated only if the client has a permission for the public address and no channel bound to the private one.
     */
    @Nullable
    TransportAddress sourceFor(Allocation allocation, RelayPortUsage held, long high, long low, int port) {
        for (NatBypassRoute route : routes) {
            if (route.covers(port) && is(route.bound(), high, low)) {
                TransportAddress advertised = route.advertised();
                boolean fromRelay = (!route.own() || held.holds(port, advertised.family(), allocation.isTcp()))
                        && allocation.channels.find(high, low, port) == null
                        && allocation.permissions.find(advertised.high(), advertised.low()) != null;
                return fromRelay ? advertised : null;
            }
        }
        return null;
    }

    private static boolean is(TransportAddress address, long high, long low) {
        return address.high() == high && address.low() == low;
    }
}

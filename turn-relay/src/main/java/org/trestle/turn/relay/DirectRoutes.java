package org.trestle.turn.relay;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.stun.TransportAddress;

/**
 * Lets allocations behind a 1:1 NAT reach each other although the NAT does not reflect traffic (hairpinning). Traffic to
 * the public address of a known relay is sent to its bound address, and traffic from that address is presented to
 * the client as if it came from the public one. The peer rules apply to the address that the client named.
 *
 * <p>Immutable. Lookups allocate no objects.
 */
public final class DirectRoutes {
    public static final DirectRoutes NONE = new DirectRoutes(List.of());

    private final DirectRoute[] routes;

    /** The first matching route applies. A route whose two addresses are equal is unnecessary and is dropped. */
    public DirectRoutes(List<DirectRoute> routes) {
        this.routes = routes.stream()
                .filter(route -> !is(
                        route.advertised(), route.bound().high(), route.bound().low()))
                .toArray(DirectRoute[]::new);
    }

    /** Returns the address to which traffic for this peer must be sent instead, or null. Its port is meaningless. */
    public @Nullable TransportAddress destinationFor(long high, long low, int port) {
        for (DirectRoute route : routes) {
            if (route.covers(port) && is(route.advertised(), high, low)) {
                return route.bound();
            }
        }
        return null;
    }

    /**
     * Returns the public address under which the client of {@code allocation} knows this sender, or null if the
     * sender's address needs no translation. The port of the result is meaningless.
     *
     * <p>The sender need not be a relay, because a media server may share a host and a port range with one. The address
     * is therefore not translated if the client has bound a channel to the untranslated address, or has no permission
     * for the public address.
     */
    @Nullable
    TransportAddress sourceFor(Allocation allocation, HeldPorts held, long high, long low, int port) {
        for (DirectRoute route : routes) {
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

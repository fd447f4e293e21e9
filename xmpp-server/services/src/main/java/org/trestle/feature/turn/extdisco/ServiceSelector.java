package org.trestle.feature.turn.extdisco;

import java.net.Inet6Address;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Offer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;
import org.trestle.xmpp.feature.FeatureContext;

/**
 * Selects the addresses of dual-stack services for one requester. A client that has connected over IPv6 may have no IPv4,
 * so it gets the IPv6 addresses first. It keeps the others, because a firewall may admit TURN only over IPv4.
 *
 * @param client the connection of the requester, or null if that is not a client
 * @param urlHosts see {@link FeatureContext#useUrlHosts}
 */
record ServiceSelector(@Nullable ConnectionPeer client, boolean urlHosts) {
    static ServiceSelector of(FeatureContext context, Jid requester) {
        ConnectedPeer session =
                requester.local() == null ? null : context.services().localSession(requester);
        return new ServiceSelector(
                session == null ? null : session.connectionPeer(), context.usesUrlHosts(requester.domain()));
    }

    /** Returns the service in the notation that the requester understands. */
    Service format(Service service) {
        return urlHosts ? service.withUrlHost() : service;
    }

    boolean includes(Service service) {
        return !service.ipv6Alternative()
                || (client != null
                        && client.client().getAddress() instanceof Inet6Address
                        && AddressScope.isUsable(service.host(), client));
    }

    List<Offer> select(List<Offer> offers) {
        return offers.stream()
                .filter(offer -> includes(offer.service()))
                .sorted(Comparator.comparing(offer -> !offer.service().ipv6Alternative()))
                .toList();
    }
}

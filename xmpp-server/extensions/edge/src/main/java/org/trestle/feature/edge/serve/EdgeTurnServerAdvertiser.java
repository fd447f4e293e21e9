package org.trestle.feature.edge.serve;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Placement;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.feature.edge.EdgeCredentials;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.link.EdgeLinks;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/**
 * Adds the edge proxies' relays to the TURN servers that are offered to clients. Internal clients and call bridges get
 * each edge's internal address first, because an allocation there is their only path to outside clients. Outside
 * clients get the edges' public addresses, and never the nodes' relays. Thread-safe.
 */
public final class EdgeTurnServerAdvertiser implements ExtDiscoServiceProvider {
    private final Parts parts;
    private final boolean outside;

    /**
     * The sources of TURN servers.
     *
     * @param inside supplies the servers for inside clients, not including the relays of the edges
     * @param external supplies the servers for outside clients, not including the relays of the edges
     */
    public record Parts(
            ExtDiscoServiceProvider inside,
            ExtDiscoServiceProvider external,
            EdgeLinks links,
            Supplier<CredentialSnapshot> credentials,
            Supplier<Duration> lifetime,
            Supplier<Instant> clock) {}

    public EdgeTurnServerAdvertiser(Parts parts) {
        this(parts, false);
    }

    private EdgeTurnServerAdvertiser(Parts parts, boolean outside) {
        this.parts = parts;
        this.outside = outside;
    }

    @Override
    public ExtDiscoServiceProvider outside() {
        return new EdgeTurnServerAdvertiser(parts, true);
    }

    private ExtDiscoServiceProvider others() {
        return outside ? parts.external() : parts.inside();
    }

    private Map<Service, LinkState> ofEdges() {
        Map<Service, LinkState> services = new LinkedHashMap<>();
        for (LinkState link : parts.links().states()) {
            AdvertisedEdgeConfig profile = link.profile();
            if (profile != null && link.relaying() && !link.edge().draining()) {
                List<Service> offered = outside
                        ? Service.withIpv6(publicServices(profile), profile.publicHost(), profile.ipv6Host())
                        : List.of(new Service("turn", "udp", link.edge().host(), profile.turnPort()));
                offered.forEach(service -> services.putIfAbsent(service, link));
            }
        }
        return services;
    }

    /** Returns the services that outside clients get for one edge. */
    public static List<Service> publicServices(AdvertisedEdgeConfig edge) {
        List<Service> services = new ArrayList<>();
        services.add(new Service("turn", "udp", edge.publicHost(), edge.turnPort()));
        services.add(new Service("turn", "tcp", edge.publicHost(), edge.turnPort()));
        if (edge.httpsPort() != 0) {
            services.add(new Service("turn", "tcp", edge.publicHost(), edge.httpsPort()));
        }
        int tlsPort = edge.httpsPort() == 0 ? edge.turnTlsPort() : edge.httpsPort();
        if (tlsPort != 0 && !edge.turnName().isEmpty()) {
            services.add(new Service("turns", "tcp", edge.turnName(), tlsPort));
        }
        services.add(new Service("stun", "udp", edge.publicHost(), edge.turnPort()));
        return services;
    }

    @Override
    public List<Service> services() {
        return offers(null, "").stream().map(Offer::service).toList();
    }

    @Override
    public List<Offer> offers(@Nullable String edge, String site) {
        String nearest = site.isEmpty() ? parts.links().siteOfClient(edge) : site;
        Map<Service, Offer> all = new LinkedHashMap<>();
        ofEdges().entrySet().stream()
                .map(entry -> new Offer(entry.getKey(), entry.getValue().site()))
                .sorted(Comparator.comparing(offer -> !Placement.isSameSite(nearest, offer.site())))
                .forEach(offer -> all.put(offer.service(), offer));
        others().offers(edge, nearest).forEach(offer -> all.putIfAbsent(offer.service(), offer));
        return List.copyOf(all.values());
    }

    @Override
    public @Nullable Login login(String name) {
        return others().login(name);
    }

    /**
     * Returns a function that gives the TURN credentials of the user {@code name} for a TURN server.
     *
     * <p>The function returns null for a server that is no longer offered. It must not fall back to the credentials for
     * the nodes' relays, because that server may be an edge proxy, which must never receive them.
     */
    @Override
    public Logins logins(String name, String loginReference, Principal payer) {
        Map<Service, LinkState> edges = ofEdges();
        Set<Service> otherServices = Set.copyOf(others().services());
        Logins otherLogins = others().logins(name, loginReference, payer);
        Instant now = parts.clock().get();
        return service -> {
            LinkState link = edges.get(service);
            if (link == null) {
                return otherServices.contains(service) ? otherLogins.of(service) : null;
            }
            EdgeRecord edge = link.edge();
            IssuedCredentials issued = EdgeCredentials.issue(
                    edge,
                    parts.credentials().get(),
                    name,
                    loginReference,
                    payer,
                    parts.lifetime().get(),
                    now);
            return issued == null ? null : new Login(issued.username(), issued.password(), issued.expires());
        };
    }

    @Override
    public ListenerRegistration onChange(Runnable changed) {
        ListenerRegistration others = parts.inside().onChange(changed);
        ListenerRegistration edges = parts.links().onChange(changed);
        return () -> {
            others.close();
            edges.close();
        };
    }
}

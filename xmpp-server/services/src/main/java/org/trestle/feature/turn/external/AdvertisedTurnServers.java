package org.trestle.feature.turn.external;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.feature.turn.external.ExternalTurnServer.Field;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/** The TURN servers offered to clients: the cluster's relays, followed by the external servers. Thread-safe. */
public final class AdvertisedTurnServers implements ExtDiscoServiceProvider {
    private static final Duration LIFETIME = Duration.ofHours(12);

    private final ExtDiscoServiceProvider own;
    private final ExternalTurnServerStore external;
    private final Supplier<Instant> clock;

    public AdvertisedTurnServers(
            ExtDiscoServiceProvider own, ExternalTurnServerStore external, Supplier<Instant> clock) {
        this.own = own;
        this.external = external;
        this.clock = clock;
    }

    @Override
    public List<Service> services() {
        return offers(null, "").stream().map(Offer::service).toList();
    }

    @Override
    public List<Offer> offers(@Nullable String edge, String site) {
        List<Offer> all = new ArrayList<>(own.offers(edge, site));
        for (Service other : byService().keySet()) {
            if (all.stream().noneMatch(offer -> offer.service().equals(other))) {
                all.add(new Offer(other, ""));
            }
        }
        return all;
    }

    private Map<Service, ExternalTurnServer> byService() {
        Map<Service, ExternalTurnServer> services = new LinkedHashMap<>();
        for (ExternalTurnServer relay : external.list()) {
            String host = relay.clientHost();
            boolean usable = relay.isShortTerm()
                    || (!relay.value(Field.USERNAME).isEmpty()
                            && !relay.value(Field.PASSWORD).isEmpty());
            if (!host.isEmpty() && usable) {
                services.putIfAbsent(new Service("turn", "udp", host, relay.udpPort()), relay);
                services.putIfAbsent(new Service("turn", "tcp", host, relay.tcpPort()), relay);
            }
        }
        return services;
    }

    @Override
    public @Nullable Login login(String name) {
        return own.login(name);
    }

    @Override
    public Logins logins(String name, String loginReference, Principal payer) {
        Logins ownLogins = own.logins(name, loginReference, payer);
        List<Service> oursToo = own.services();
        Map<Service, ExternalTurnServer> foreign = new HashMap<>(byService());
        foreign.keySet().removeAll(oursToo);
        return service -> {
            ExternalTurnServer relay = foreign.get(service);
            return relay == null ? ownLogins.of(service) : login(relay, name, payer, clock.get());
        };
    }

    /** Returns credentials for this server, or null if its settings are insufficient to create them. */
    static @Nullable Login login(ExternalTurnServer relay, String name, Instant now) {
        return login(relay, name, Principal.SERVER, now);
    }

    private static @Nullable Login login(ExternalTurnServer relay, String name, Principal payer, Instant now) {
        if (relay.isShortTerm()) {
            TurnRestSharedSecret key =
                    new TurnRestSharedSecret(1, relay.value(Field.SHARED_SECRET), Instant.EPOCH, null);
            CredentialSnapshot keys = new CredentialSnapshot(Map.of(), List.of(key), Map.of());
            // A standalone relay needs the share to recognize a call bridge. Other servers take it for a part of the
            // name.
            String share = payer.type() == PrincipalClass.COMPONENT ? keys.shareOf(payer) : "";
            IssuedCredentials issued = keys.issue(name, "", share, LIFETIME, now);
            return issued == null ? null : new Login(issued.username(), issued.password(), issued.expires());
        }
        String username = relay.value(Field.USERNAME);
        String password = relay.value(Field.PASSWORD);
        return username.isEmpty() || password.isEmpty() ? null : new Login(username, password, null);
    }

    @Override
    public ListenerRegistration onChange(Runnable changed) {
        ListenerRegistration ofOwn = own.onChange(changed);
        ListenerRegistration ofOthers = external.onChange(changed);
        return () -> {
            ofOwn.close();
            ofOthers.close();
        };
    }
}

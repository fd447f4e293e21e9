package org.trestle.node.turn.other;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Subscription;
import org.trestle.node.turn.other.OtherRelay.Field;
import org.trestle.turn.credentials.CredentialBook;
import org.trestle.turn.credentials.Issued;
import org.trestle.turn.credentials.SharedKey;
import org.trestle.xmpp.feature.ExternalServices;

/** The TURN servers offered to clients: the cluster's relays, followed by the external servers. Thread-safe. */
public final class OfferedRelays implements ExternalServices {
    private static final Duration LIFETIME = Duration.ofHours(12);

    private final ExternalServices own;
    private final OtherRelays others;
    private final Supplier<Instant> clock;

    public OfferedRelays(ExternalServices own, OtherRelays others, Supplier<Instant> clock) {
        this.own = own;
        this.others = others;
        this.clock = clock;
    }

    @Override
    public List<Service> services() {
        List<Service> all = new ArrayList<>(own.services());
        for (Service other : byService().keySet()) {
            if (!all.contains(other)) {
                all.add(other);
            }
        }
        return all;
    }

    private Map<Service, OtherRelay> byService() {
        Map<Service, OtherRelay> services = new LinkedHashMap<>();
        for (OtherRelay relay : others.list()) {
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
    public Logins logins(String name) {
        Login ours = own.login(name);
        List<Service> oursToo = own.services();
        Map<Service, OtherRelay> foreign = new HashMap<>(byService());
        foreign.keySet().removeAll(oursToo);
        return service -> {
            OtherRelay relay = foreign.get(service);
            return relay == null ? ours : login(relay, name, clock.get());
        };
    }

    /** Returns credentials for this server, or null if its settings are insufficient to create them. */
    static @Nullable Login login(OtherRelay relay, String name, Instant now) {
        if (relay.isShortTerm()) {
            SharedKey key = new SharedKey(1, relay.value(Field.SHARED_SECRET), Instant.EPOCH, null);
            Issued issued = new CredentialBook(Map.of(), List.of(key), Map.of()).issue(name, LIFETIME, now);
            return issued == null ? null : new Login(issued.username(), issued.password(), issued.expires());
        }
        String username = relay.value(Field.USERNAME);
        String password = relay.value(Field.PASSWORD);
        return username.isEmpty() || password.isEmpty() ? null : new Login(username, password, null);
    }

    @Override
    public Subscription onChange(Runnable changed) {
        Subscription ofOwn = own.onChange(changed);
        Subscription ofOthers = others.onChange(changed);
        return () -> {
            ofOwn.close();
            ofOthers.close();
        };
    }
}

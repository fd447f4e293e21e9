package org.trestle.server;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/** External services that the test configures. */
public final class FakeServices implements ExtDiscoServiceProvider {
    /** A service with the same credentials for all users. */
    public static final Service WITH_ITS_OWN = new Service("turn", "tcp", "turn.example.net", 443);

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile List<Service> services = List.of();
    public volatile boolean without;

    public void are(Service... now) {
        services = List.of(now);
        listeners.forEach(Runnable::run);
    }

    /** The principal for which credentials were last requested. */
    public volatile @Nullable Principal lastPayer;

    @Override
    public List<Service> services() {
        return services;
    }

    @Override
    public @Nullable Login login(String name) {
        return without
                ? null
                : new Login("1800000000:" + name, "password of " + name, Instant.ofEpochSecond(1_800_000_000));
    }

    @Override
    public Logins logins(String name, String loginReference, Principal payer) {
        lastPayer = payer;
        Login all = login(name);
        return service -> service.equals(WITH_ITS_OWN) ? new Login("everybody", "secret", null) : all;
    }

    @Override
    public ListenerRegistration onChange(Runnable changed) {
        listeners.add(changed);
        return () -> listeners.remove(changed);
    }
}

package org.trestle.feature.turn.extdisco;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;
import org.trestle.xmpp.feature.FeatureContext;

/**
 * Pushes changes of the external services (XEP-0215) to the clients and components on this node that have requested the
 * list. Changes that occur close together are combined, and the pushes are sent in batches so that no event loop is
 * delayed.
 */
final class ServiceUpdatePusher {
    /** Changes within this time are combined into one push. */
    static final Duration COALESCE_DELAY = Duration.ofMillis(200);

    /** The number of subscribers that are sent a push in one batch. */
    static final int BATCH_SIZE = 200;

    private static final Duration BATCH_DELAY = Duration.ofMillis(20);

    /**
     * The threshold for removing disconnected subscribers. They are removed once the subscribers outnumber the
     * connections by this amount.
     */
    private static final int SPARE = 1000;

    /**
     * The maximum length of a service type. No service has a longer one, so a request for a longer type creates no
     * subscription.
     */
    private static final int MAX_TYPE_CHARS = 64;

    private final FeatureContext context;
    private final ExtDiscoServiceProvider services;
    private final Map<Jid, Subscriber> subscribers = new ConcurrentHashMap<>();
    private final AtomicBoolean pending = new AtomicBoolean();

    /**
     * True from when a round of pushes is scheduled until its last batch is sent. It prevents overlapping rounds, even
     * if the services change very often. Each round keeps its own list of all subscribers, so overlapping rounds would
     * multiply the memory use.
     */
    private final AtomicBoolean active = new AtomicBoolean();

    private final AtomicLong pushes = new AtomicLong();
    private volatile Set<Service> announced;

    /**
     * A client or component that has requested the external services, and is notified when they change.
     *
     * @param server the address to which it sent the request; notifications are sent from this address
     * @param type the requested type of service, or null for all types
     */
    private record Subscriber(
            Jid requester, Jid server, @Nullable String type) {}

    /** The content of a push. */
    private record Changes(List<Service> added, List<Service> deleted, List<Service> modified) {}

    ServiceUpdatePusher(FeatureContext context, ExtDiscoServiceProvider services) {
        this.context = context;
        this.services = services;
        this.announced = new LinkedHashSet<>(services.services());
    }

    void subscribe(Iq request, @Nullable String type) {
        Jid requester = request.from();
        Jid server = request.to();
        if (requester == null || server == null || (type != null && type.length() > MAX_TYPE_CHARS)) {
            return;
        }
        if (subscribers.size() > context.services().endpoints().size() + SPARE) {
            Set<Jid> connected = connected();
            subscribers.keySet().removeIf(jid -> !isConnected(jid, connected));
        }
        if (subscribers.size() <= context.services().endpoints().size() + SPARE) {
            subscribers.put(requester, new Subscriber(requester, server, type));
        }
    }

    /** Stops pushing changes to the sender of this request. */
    void forget(Iq request) {
        if (request.from() != null) {
            subscribers.remove(request.from());
        }
    }

    /** Schedules a push, because the services have changed. Thread-safe. */
    void changed() {
        pending.set(true);
        scheduleIfPending();
    }

    private void scheduleIfPending() {
        if (pending.get() && active.compareAndSet(false, true)) {
            context.services().timers().after(COALESCE_DELAY, () -> runStep(this::pushChanges));
        }
    }

    /**
     * Runs one step of pushing a change to all subscribers. {@code step} returns true if it has scheduled a further
     * step. If it returns false or throws, the push is over. A new push is then scheduled if the services have changed
     * in the meantime.
     */
    private void runStep(BooleanSupplier step) {
        boolean continues = false;
        try {
            continues = step.getAsBoolean();
        } finally {
            if (!continues) {
                active.set(false);
                scheduleIfPending();
            }
        }
    }

    private boolean pushChanges() {
        pending.set(false);
        List<Service> now = services.services();
        Set<Service> before = announced;
        announced = new LinkedHashSet<>(now);
        List<Service> added =
                now.stream().filter(service -> !before.contains(service)).toList();
        List<Service> deleted =
                before.stream().filter(service -> !announced.contains(service)).toList();
        boolean same = added.isEmpty() && deleted.isEmpty();
        Changes changes = new Changes(
                added,
                deleted,
                same ? now.stream().filter(ServiceElements::restricted).toList() : List.of());
        Set<Jid> connected = connected();
        subscribers.keySet().removeIf(jid -> !isConnected(jid, connected));
        return pushBatch(new ArrayDeque<>(subscribers.values()), changes);
    }

    private boolean pushBatch(Deque<Subscriber> waiting, Changes changes) {
        for (int i = 0; i < BATCH_SIZE && !waiting.isEmpty(); i++) {
            push(waiting.remove(), changes);
        }
        if (waiting.isEmpty()) {
            return false;
        }
        context.services().timers().after(BATCH_DELAY, () -> runStep(() -> pushBatch(waiting, changes)));
        return true;
    }

    private void push(Subscriber subscribe, Changes changes) {
        var logins = services.logins(
                subscribe.requester().bare().toString(),
                context.services().loginReference(subscribe.requester()),
                context.services().principalOf(subscribe.requester()));
        List<Element> elements = new ArrayList<>();
        describe(elements, subscribe, changes.added(), logins, "add");
        describe(elements, subscribe, changes.modified(), logins, "modify");
        describe(elements, subscribe, changes.deleted(), service -> null, "delete");
        if (elements.isEmpty()) {
            return;
        }
        Element.Builder list = Element.of("services", ExtDiscoFeature.NAMESPACE).attribute("type", subscribe.type());
        elements.forEach(list::child);
        String id = "extdisco-" + pushes.incrementAndGet();
        context.router().route(Iq.of(Iq.Type.SET, subscribe.server(), subscribe.requester(), id, list.build()), null);
    }

    private void describe(
            List<Element> into,
            Subscriber subscribe,
            List<Service> services,
            ExtDiscoServiceProvider.Logins logins,
            String action) {
        ServiceSelector selector = ServiceSelector.of(context, subscribe.requester());
        for (Service service : services) {
            if (selector.includes(service)
                    && (subscribe.type() == null || subscribe.type().equals(service.type()))) {
                into.add(ServiceElements.element(selector.format(service), logins.of(service), action));
            }
        }
    }

    private Set<Jid> connected() {
        Set<Jid> connected = new HashSet<>();
        for (ConnectedPeer endpoint : context.services().endpoints().all()) {
            connected.add(endpoint.address());
        }
        return connected;
    }

    /**
     * Returns whether a subscriber is still connected. A component may have subscribed from any address of its domain.
     */
    private static boolean isConnected(Jid jid, Set<Jid> connected) {
        return connected.contains(jid) || connected.contains(DomainJid.of(jid.domain()));
    }
}

package org.trestle.xmpp.route.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.util.concurrent.FastThreadLocal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.session.ClientSession;

/**
 * Returns an error for each IQ request that the holder of a lease has received, and has not answered when its lease ends (RFC 6120
 * 8.2.3). The requester's node keeps the record, because the holder's node may fail with the holder. A session's records are also
 * among its attributes, so they survive its own failover. Thread-safe.
 *
 * <p>This covers the requests of the last 2 minutes from local sessions, and from components whose node keeps running, but not those of other
 * servers' users.
 */
public final class OpenRequestTracker {
    /** The RPC with which a component's receiving node reports an answer to its other nodes, one of which has the record. */
    private static final String ANSWERED_SUBJECT = "request-answered";

    /** The limit of one requester's records for one responder, so that a slow one takes no room from the others. */
    private static final long MAX_BYTES_PER_RESPONDER = 8 << 20;

    /** By this time the requester has given up. Some programs ignore the requests that they do not know. */
    private static final int RETENTION_SECONDS = 120;

    /** How long the last answers of a former holder may be in flight. */
    private static final int GRACE_SECONDS = 2;

    private static final StanzaError UNANSWERED = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "the recipient's instance has stopped without an answer; this stanza may or may not have been delivered");

    private static final class Entry {
        final RoutingCharge charge;
        OpenRequest request;

        /** The stanza while a component's queue has it. That queue would pass it to the next instance. */
        @Nullable
        Stanza queued;

        int seconds;
        int orphanedSeconds;

        Entry(OpenRequest request, RoutingCharge charge) {
            this.request = request;
            this.charge = charge;
        }
    }

    /** The records of one requester for one responder, and since when there have always been some. */
    private record Load(long bytes, long sinceNanos) {
        Load plus(long more) {
            return new Load(bytes + more, sinceNanos);
        }
    }

    private final Cluster cluster;
    private final Timers timers;
    private final ConnectorLeases leases;
    private final SessionMemoryBudgets memory;
    private final StanzaBouncer bounces;
    private final Predicate<String> isService;
    private final Map<String, Requester> byAudience = new ConcurrentHashMap<>();
    private final FastThreadLocal<@Nullable Iq> beingRouted = new FastThreadLocal<>();

    public OpenRequestTracker(RouterDependencies dependencies, StanzaBouncer bounces, Predicate<String> isService) {
        this.isService = isService;
        this.cluster = dependencies.cluster();
        this.leases = dependencies.delivery().leases();
        this.memory = dependencies.memory();
        this.timers = dependencies.timers();
        this.bounces = bounces;
        cluster.rpc().register(ANSWERED_SUBJECT, request -> {
            String[] audienceAndKey = new String(request, UTF_8).split(" ", 2);
            remove(audienceAndKey[0], audienceAndKey[1]);
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    /** Runs the routing of a peer's request, in which a service may change its addresses before {@link #admits} sees it. */
    public void whileRouting(Iq request, Runnable routing) {
        Iq outer = beingRouted.get();
        beingRouted.set(request);
        try {
            routing.run();
        } finally {
            beingRouted.set(outer);
        }
    }

    /** Records a stanza if it is a peer's request for the holder of a lease. Returns false if there is no room for the record. */
    public boolean admits(Envelope envelope, boolean isForComponent) {
        if (!(envelope.stanza() instanceof Iq routed
                && routed.isRequest()
                && envelope.hops() == 0
                && envelope.source() instanceof Endpoint sender
                && (sender instanceof ClientSession || isComponent(sender)))) {
            return true;
        }
        String address = isForComponent
                ? envelope.recipient().domain()
                : envelope.recipient().toString();
        String session = responderOf(address);
        Iq sent = beingRouted.get();
        return session == null
                || sent == null
                || requesterOf(sender)
                        .add(
                                new OpenRequest(sent, routed, address, session),
                                isForComponent ? routed : null,
                                sender.priority());
    }

    /**
     * Returns the {@link OpenRequest#session}, or null if the recipient has no lease. A vacant lease counts even without a standby,
     * because the request may wait for the next holder.
     */
    private @Nullable String responderOf(String address) {
        if (leases.poolOf(address).values().stream().anyMatch(Lease::hasBeenInUse)) {
            return ""; // The instance is known when it has confirmed the request.
        }
        Lease lease = leases.of(address);
        if (!lease.hasBeenInUse()) {
            return null;
        }
        if (ConnectorLeases.isComponent(address)) {
            return lease.holder() == null ? "" : lease.holder().session();
        }
        Binding bound = leases.bindingOf(address);
        // A link that binds again passes the lease to its new session, while the directory still lists the earlier one.
        boolean isExclusive = lease.holder() != null && !lease.holder().isOverdue();
        return bound != null && (isExclusive || lease.isHeldBy(bound.session()) || lease.wasHeldBy(bound.session()))
                ? bound.session()
                : null;
    }

    private static boolean isComponent(Endpoint endpoint) {
        return endpoint.audience().startsWith(Endpoint.COMPONENT_AUDIENCE);
    }

    private Requester requesterOf(Endpoint endpoint) {
        return byAudience.compute(endpoint.audience(), (audience, known) -> {
            Requester requester = known == null ? new Requester(endpoint) : known;
            requester.endpoint = endpoint;
            return requester;
        });
    }

    /** @param receiver the connection that has confirmed the stanza, or null if the component's queue has given up on it */
    public void onLeftQueue(Envelope envelope, @Nullable ComponentConnectionEntry receiver) {
        Requester requester = knownSenderOf(envelope);
        if (requester != null) {
            requester.assign(
                    envelope.stanza(),
                    receiver == null ? "" : ConnectorSessions.sessionOf(receiver.domain(), receiver.connection()));
        }
    }

    /** Forgets a queued request that its sender will resend. The node that gets the new copy records it again. */
    public void onLeftToSender(Envelope envelope) {
        Requester requester = knownSenderOf(envelope);
        if (requester != null) {
            requester.removeQueued(envelope.stanza());
        }
    }

    /** Keeps the restored record of an acknowledged request from expiring while its copy waits in a queue of this node. */
    void onQueuedAgain(Envelope owed) {
        Requester requester = knownSenderOf(owed);
        if (requester != null && owed.stanza() instanceof Iq request && request.isRequest()) {
            requester.markQueued(request);
        }
    }

    private @Nullable Requester knownSenderOf(Envelope envelope) {
        return envelope.stanza() instanceof Iq && envelope.source() instanceof Endpoint sender
                ? byAudience.get(sender.audience())
                : null;
    }

    /** Forgets the request that a stanza answers. Runs on the recipient's event loop. */
    void onDelivery(Stanza stanza, Endpoint recipient) {
        if (stanza instanceof Iq answer
                && !answer.isRequest()
                && (isComponent(recipient) || byAudience.containsKey(recipient.audience()))
                && !remove(recipient.audience(), OpenRequest.keyOf(answer))
                && isComponent(recipient)
                && mayBeFromHolder(answer.from())) {
            byte[] report = (recipient.audience() + ' ' + OpenRequest.keyOf(answer)).getBytes(UTF_8);
            cluster.directory().attachments(recipient.address().domain()).stream()
                    .map(ComponentConnectionEntry::node)
                    .filter(node -> !node.equals(cluster.self()))
                    .distinct()
                    // If the call fails, the requester may get an error after the answer, and ignores it.
                    .forEach(node -> cluster.rpc().call(node, ANSWERED_SUBJECT, report));
        }
    }

    private boolean mayBeFromHolder(@Nullable Jid from) {
        return from != null
                && (leases.hasLease(from.domain(), Lease::hasBeenInUse)
                        || leases.of(from.toString()).hasBeenInUse()
                        || isService.test(from.domain()));
    }

    private boolean remove(String audience, String key) {
        Requester requester = byAudience.get(audience);
        return requester != null && requester.remove(key);
    }

    /** Continues the records of a session that has moved to this node. Runs on its event loop. */
    void restore(ClientSession session, List<Stanza> queued) {
        Requester ofEarlierStay = byAudience.get(session.audience());
        if (ofEarlierStay != null) {
            ofEarlierStay.discard();
        }
        for (String text : session.attributes().removeAll(OpenRequest.KEY_PREFIX)) {
            OpenRequest request = OpenRequest.decode(text);
            requesterOf(session).add(request, null, Priority.RESERVED);
        }
        queued.forEach(each -> onDelivery(each, session));
    }

    /** Returns the errors that are due. Called about once a second. */
    public void tick() {
        if (cluster.serving()) {
            byAudience
                    .values()
                    .forEach(requester -> requester.endpoint.runLater(
                            () -> requester.takeDue().forEach(request -> bounces.bounce(request, UNANSWERED))));
        }
    }

    /** The records of one session or component. Those of a session change only on its event loop. */
    private final class Requester {
        private final Object lock = new Object();
        private final Map<String, Entry> entries = new LinkedHashMap<>();
        private final IdentityHashMap<Stanza, String> queuedKeys = new IdentityHashMap<>(2);
        private final Map<String, Load> loadByResponder = new HashMap<>(2);

        /** The session, or the component's connection that has sent the last request. */
        private volatile Endpoint endpoint;

        Requester(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        boolean add(OpenRequest request, @Nullable Stanza queued, Priority priority) {
            String key = OpenRequest.keyOf(request.sent());
            String text = request.encode();
            // The budget charges by stanza, and this one is about as large as the record.
            Iq measure =
                    Iq.of(Iq.Type.GET, request.sent().from(), request.sent().to(), key + text);
            synchronized (lock) {
                remove(key);
                Load load = loadByResponder.getOrDefault(request.address(), new Load(0, timers.nanos()));
                RoutingCharge charge = tryCharge(measure, priority, load);
                if (charge == null) {
                    return false;
                }
                Entry entry = new Entry(request, charge);
                entry.queued = queued;
                entries.put(key, entry);
                loadByResponder.put(request.address(), load.plus(charge.bytes()));
                if (queued != null) {
                    queuedKeys.put(queued, key);
                }
                replicate(key, text);
                return true;
            }
        }

        private @Nullable RoutingCharge tryCharge(Iq measure, Priority priority, Load load) {
            RoutingCharge charge = memory.admitsBacklog(load.bytes + measure.footprint(), false)
                    ? memory.tryAcquireQueued(measure, endpoint, priority, load.bytes, MAX_BYTES_PER_RESPONDER)
                    : null;
            return charge != null
                    ? charge
                    : memory.tryAcquireBurst(
                            measure,
                            priority,
                            load.bytes,
                            MAX_BYTES_PER_RESPONDER,
                            Duration.ofNanos(timers.nanos() - load.sinceNanos));
        }

        void markQueued(Iq request) {
            String key = OpenRequest.keyOf(request);
            synchronized (lock) {
                Entry entry = entries.get(key);
                if (entry != null && entry.queued == null) {
                    entry.queued = request;
                    queuedKeys.put(request, key);
                }
            }
        }

        void assign(Stanza stanza, String session) {
            synchronized (lock) {
                String key = queuedKeys.remove(stanza);
                if (key == null) {
                    return;
                }
                Entry entry = Objects.requireNonNull(entries.get(key));
                entry.queued = null;
                if (!session.isEmpty() && !ConnectorSessions.isSession(session)) {
                    remove(key); // A connection without a lease has received the request.
                } else if (!session.equals(entry.request.session())) {
                    entry.request = entry.request.owedBy(session);
                    replicate(key, entry.request.encode());
                }
            }
        }

        void removeQueued(Stanza stanza) {
            synchronized (lock) {
                String key = queuedKeys.get(stanza);
                if (key != null) {
                    remove(key);
                }
            }
        }

        boolean remove(String key) {
            synchronized (lock) {
                Entry entry = entries.remove(key);
                if (entry != null) {
                    queuedKeys.remove(entry.queued);
                    long released = entry.charge.bytes();
                    loadByResponder.computeIfPresent(
                            entry.request.address(),
                            (same, load) -> load.bytes == released ? null : load.plus(-released));
                    entry.charge.release();
                    replicate(key, null);
                }
                return entry != null;
            }
        }

        private void replicate(String key, @Nullable String text) {
            if (endpoint instanceof ClientSession session) {
                session.attributes().putText(key, text);
                session.management().replication().attributeChanged(key, text);
            }
        }

        void discard() {
            synchronized (lock) {
                byAudience.remove(endpoint.audience(), this);
                entries.values().forEach(entry -> entry.charge.release());
                entries.clear();
                queuedKeys.clear();
                loadByResponder.clear();
            }
        }

        /** Counts a second, and returns the requests that must get an error now. */
        List<Iq> takeDue() {
            synchronized (lock) {
                if (endpoint instanceof ClientSession session) {
                    if (session.isClosed() || entries.isEmpty()) {
                        discard();
                    }
                    if (session.isDetached() || session.isSuperseded()) {
                        return List.of(); // The client may resend a request when it resumes.
                    }
                }
                List<Iq> due = new ArrayList<>();
                Map<List<String>, Lease> read = new HashMap<>();
                new LinkedHashMap<>(entries).forEach((key, entry) -> {
                    if (entry.queued == null) {
                        Lease lease = read.computeIfAbsent(
                                List.of(entry.request.address(), entry.request.session()),
                                responder -> leases.of(responder.get(0), responder.get(1)));
                        check(key, entry, lease, due);
                    }
                });
                return due;
            }
        }

        private void check(String key, Entry entry, Lease lease, List<Iq> due) {
            OpenRequest request = entry.request;
            if (lease.isHeldBy(request.session())) {
                if (++entry.seconds >= RETENTION_SECONDS) {
                    remove(key);
                    if (Objects.requireNonNull(lease.holder()).isUnresponsive()) {
                        due.add(request.sent());
                    }
                }
            } else if (++entry.orphanedSeconds == GRACE_SECONDS
                    && !request.routed().equals(request.sent())) {
                // The service may translate the error. It drops it if, for example, the holder has left its room.
                due.add(request.routed());
            } else if (entry.orphanedSeconds >= GRACE_SECONDS) {
                remove(key);
                due.add(request.sent());
            }
        }
    }
}

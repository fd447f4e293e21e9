package org.trestle.xmpp.route.delivery;

import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.StanzaDropReason;

/**
 * Keeps the cluster from accepting further stanzas of a replaced instance. A node that was cut off together with that instance resends
 * them when it returns. The session that holds a lease is its term, and every routed stanza names its sender's session.
 *
 * <p>A stanza that {@linkplain Envelope#mayBeAcknowledged was accepted} before passes, however long it has waited. It precedes the stanzas of
 * the successor, which claims the owed ones first. Presence is an exception, because the server withdraws it with the lease.
 *
 * <p>A successor starts only when all reachable nodes have applied its lease, so the fence precedes its first stanza. A program
 * that has closed its stream is not fenced, because all its stanzas were acknowledged before its lease ended. An instance of a pool is fenced as soon as its lease
 * ends, because its successors are active already. Thread-safe.
 */
public final class LeaseFence implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseFence.class);

    /** A lease lists only its last few holders, and a crash loop would displace them within seconds. */
    private static final int MAX_SESSIONS = 4096;

    private record Replaced(String address, boolean isInPool, Lease.Instance instance, AtomicInteger unloggedStanzas) {}

    private final Map<String, Replaced> bySession = new ConcurrentHashMap<>();
    private final Queue<String> oldestFirst = new ConcurrentLinkedQueue<>();
    private final ConnectorLeases leases;
    private final RouteMeters meters;
    private final ListenerRegistration subscription;

    public LeaseFence(ConnectorLeases leases, RouteMeters meters) {
        this.leases = leases;
        this.meters = meters;
        subscription = leases.onChanged(this::update);
        leases.all().forEach(this::update);
    }

    private void update(String address, Lease lease) {
        lease.history().stream()
                .skip(lease.holder() == null && !LeaseAddress.isInPool(address) ? 1 : 0)
                .filter(ending -> ending.cause() != Lease.Cause.CLOSED)
                .forEach(ending -> {
                    if (bySession.putIfAbsent(
                                    ending.session(),
                                    new Replaced(
                                            LeaseAddress.jidOf(address),
                                            LeaseAddress.isInPool(address),
                                            ending.instance(),
                                            new AtomicInteger()))
                            == null) {
                        oldestFirst.add(ending.session());
                    }
                });
        while (bySession.size() > MAX_SESSIONS) {
            bySession.remove(oldestFirst.remove());
        }
    }

    /** Returns whether a stanza must not be delivered, and counts it then. */
    public boolean discards(Envelope envelope) {
        if (bySession.isEmpty()) {
            return false;
        }
        Replaced sender = bySession.get(envelope.sequence().sender());
        if (sender == null
                || isDelayedChat(envelope)
                || (envelope.mayBeAcknowledged() && !isObsolete(envelope.stanza(), sender))) {
            return false;
        }
        // The server withdraws the session's presence under that session's ID. The presence tracker knows when that is
        // obsolete.
        if ((envelope.sequence().isInQueue() || envelope.sequenceNumber() == 0)
                && envelope.stanza() instanceof Presence presence
                && presence.type() == Presence.Type.UNAVAILABLE) {
            return false;
        }
        return count(sender);
    }

    /** In a pool, the next owner of a call does not queue behind the former one, whose unavailable presence could undo its own. */
    private static boolean isObsolete(Stanza stanza, Replaced sender) {
        return stanza instanceof Presence presence
                && (sender.isInPool ? presence.isAvailability() : presence.type() == Presence.Type.AVAILABLE);
    }

    /** Does the same for a stanza to another server. It no longer names its session, so the time of its sending decides. */
    public boolean discards(Stanza stanza, Instant sent, boolean mayBeAcknowledged) {
        Jid from = Objects.requireNonNull(stanza.from());
        return Stream.of(from.domain(), from.toString())
                .flatMap(address -> leases.of(address).history().stream())
                .filter(ending -> ending.time().isAfter(sent))
                .min(Comparator.comparing(Lease.Ending::time))
                .map(ending -> bySession.get(ending.session()))
                .filter(sender -> !mayBeAcknowledged || isObsolete(stanza, sender))
                .map(this::count)
                .orElse(false);
    }

    private boolean count(Replaced sender) {
        sender.unloggedStanzas.incrementAndGet();
        meters.dropped(StanzaDropReason.FENCED);
        return true;
    }

    /** Chat that an ended session of the recipient has left unread may have been acknowledged. Its delay stamp shows its age. */
    private static boolean isDelayedChat(Envelope envelope) {
        return envelope.isRedelivery()
                && envelope.stanza() instanceof Message message
                && (message.type() == Message.Type.CHAT || message.type() == Message.Type.NORMAL)
                && message.content().hasChild("body", Namespaces.CLIENT);
    }

    /** Logs what has been discarded. Called about once a second. */
    public void tick() {
        for (Replaced each : bySession.values()) {
            int count = each.unloggedStanzas.getAndSet(0);
            if (count > 0) {
                LOG.info(
                        "instance={} host={} is fenced: discarded {} stanzas that it sent as {} before it was replaced",
                        each.instance.name(),
                        each.instance.host(),
                        count,
                        each.address);
            }
        }
    }

    @Override
    public void close() {
        subscription.close();
    }
}

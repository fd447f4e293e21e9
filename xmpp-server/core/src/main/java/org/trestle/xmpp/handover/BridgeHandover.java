package org.trestle.xmpp.handover;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.handover.CallJoinStore.Participant;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.session.UserSession;

/**
 * Continues the calls of a bridge on its next instance. Each node does this for its own sessions:
 *
 * <ol>
 *   <li>The presence that they have from the former instance {@linkplain #isValid stays valid}, so they get no departures.
 *   <li>The successor gets the admission of each guest, and then each session's presence as a join. Their other stanzas {@linkplain
 *       #delays wait}, because the successor would refuse them.
 *   <li>The successor's presence replaces that of the former instance. What is left at the timeout is withdrawn.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class BridgeHandover implements AutoCloseable {
    private static final int MAX_JOINS_IN_FLIGHT = 500;
    /** How long a connected successor that does not take everybody back can delay the stanzas of all users. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(5);

    /** What a handover needs from the router. */
    public interface Routing {
        /** Sends a stanza ahead of those that are queued for the bridge. Returns false if it was not sent. It is lost if the connection fails. */
        boolean sendFirst(ComponentConnectionEntry connection, Stanza stanza, @Nullable UserSession sender);

        /** Sends the queued stanzas that are no longer delayed. */
        void advanceQueues();

        /** Sends the departures for the presence that sessions still have from an instance. */
        void withdrawPresence(String domain, String instance);
    }

    private final BridgeInstances instances;
    private final GuestReadmitter guests;
    private final CallJoinStore joins;
    private final Timers timers;
    private final ListenerRegistration subscription;
    /** The running handovers, by the domain and the ID of the former instance. */
    private final Map<List<String>, Calls> running = new ConcurrentHashMap<>();

    private volatile @Nullable Routing routing;
    private volatile boolean closed;

    /** @param hasHandover whether a domain belongs to a call bridge with that setting */
    public BridgeHandover(
            Cluster cluster,
            ConnectorLeases leases,
            Predicate<String> hasHandover,
            Timers timers,
            MeterRegistry registry) {
        this.timers = timers;
        instances = new BridgeInstances(cluster, leases, hasHandover);
        guests = new GuestReadmitter(
                new AdmissionRequestStore(cluster),
                instances,
                timers,
                (connection, request) -> routing().sendFirst(connection, request, null),
                registry);
        joins = new CallJoinStore(instances, guests);
        subscription = leases.onEnded((address, session) -> hold(address, BridgeInstances.idOf(session)));
    }

    /** Must be called before this node has a session. */
    public void setRouting(Routing routing) {
        this.routing = routing;
    }

    private Routing routing() {
        return Objects.requireNonNull(routing);
    }

    public BridgeInstances instances() {
        return instances;
    }

    public GuestReadmitter guests() {
        return guests;
    }

    public CallJoinStore joins() {
        return joins;
    }

    /** Returns whether the presence from an instance is in effect, because it is active or its calls are being handed over. */
    public boolean isValid(String domain, String instance) {
        return instances.holder(domain).equals(instance) || hold(domain, instance);
    }

    /** Returns whether the calls of an instance wait for its successor. It also begins the handover on a node that has started since. */
    private boolean hold(String domain, String instance) {
        Instant end = instances.endOf(domain, instance);
        if (end == null || Handover.hasTimedOut(end, timers.now()) || routing == null) {
            return false;
        }
        Calls calls = new Calls(domain, instance);
        if (running.putIfAbsent(List.of(domain, instance), calls) == null) {
            Handover.start(timers, end, MAX_JOINS_IN_FLIGHT, calls);
        }
        return true;
    }

    /** Returns whether a stanza for a component must stay in its queue. The server's own stanzas do not depend on a join. */
    public boolean delays(String domain, Stanza stanza) {
        return !running.isEmpty()
                && !(stanza.from() instanceof DomainJid)
                && running.values().stream().anyMatch(each -> each.isDelaying && each.domain.equals(domain));
    }

    @Override
    public void close() {
        closed = true;
        subscription.close();
        guests.close();
    }

    /** The calls of one ended instance. The handover lasts until its timeout, because sessions can still arrive from a failed node. */
    private final class Calls implements Handover.Subject<Participant> {
        private final String domain;
        private final String former;
        /** The connection that has carried each join. A bridge gets a join again only if that connection has failed. */
        private final Map<Participant, ComponentConnectionEntry> sent = new ConcurrentHashMap<>();

        private @Nullable ComponentConnectionEntry connection;
        private @Nullable Long connectedNanos;
        private volatile boolean isDelaying = true;

        Calls(String domain, String former) {
            this.domain = domain;
            this.former = former;
        }

        @Override
        public String description() {
            return "participants of " + domain;
        }

        /** The time of the program's start does not count, and the admissions that have timed out during it are repeated at once. */
        @Override
        public @Nullable String successor() {
            connection = instances.connection(domain);
            boolean isStarting = instances.isStarting(domain);
            if (connection != null && (connectedNanos == null || isStarting)) {
                connectedNanos = timers.nanos();
            }
            return connection == null ? null : BridgeInstances.of(connection) + (isStarting ? " starting" : "");
        }

        /** If the successor has ended too, its own handover includes these participants. */
        @Override
        public List<Participant> waiting() {
            return instances.hasEndedLast(domain, former)
                    ? joins.unknownTo(domain, instances.holder(domain))
                    : List.of();
        }

        @Override
        public void offer(Participant participant) {
            ComponentConnectionEntry to = Objects.requireNonNull(connection);
            UserSession session = participant.session();
            session.onLoop(() -> guests.readmit(session.address().bareJid(), to)
                    .thenRun(() -> session.onLoop(() -> sendJoin(participant))));
        }

        private void sendJoin(Participant participant) {
            ComponentConnectionEntry to = instances.connection(domain);
            ComponentConnectionEntry earlier = sent.get(participant);
            if (to == null
                    || !instances.hasEndedLast(domain, former)
                    || (earlier != null && instances.isListed(earlier))) {
                return;
            }
            Presence join = joins.joinAt(participant, BridgeInstances.of(to));
            if (join != null
                    && guests.isAdmitted(participant.session().address().bareJid(), to)
                    && routing().sendFirst(to, join, participant.session())) {
                sent.put(participant, to);
            }
        }

        @Override
        public boolean endRound(List<Participant> waiting, boolean hasTimedOut) {
            if (closed) {
                return false;
            }
            boolean isOver = hasTimedOut || instances.endOf(domain, former) == null;
            if (isDelaying && (isOver || isReadyForStanzas(waiting))) {
                isDelaying = false;
                routing().advanceQueues();
            }
            if (isOver) {
                running.remove(List.of(domain, former));
                routing().withdrawPresence(domain, former);
            }
            return !isOver;
        }

        /** A connection without a lease gets no joins, so nothing waits for them. */
        private boolean isReadyForStanzas(List<Participant> waiting) {
            return connectedNanos == null
                    ? instances.sender(domain).equals(BridgeInstances.NONE)
                    : waiting.isEmpty() || timers.nanos() - connectedNanos >= MAX_DELAY.toNanos();
        }
    }
}

package org.trestle.xmpp.handover;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.handover.CallJoinStore.Participant;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.session.UserSession;

/**
 * Continues the calls of a bridge on its next instance.
 *
 * <ol>
 *   <li>While an instance is active, the {@link CallRecorder} keeps a replicated record of each call.
 *   <li>When it ends, the presence that the sessions have from it {@linkplain #isValid stays valid}, so they get no departures.
 *   <li>The next instance's {@link Takeover} rebuilds each call from its record. The users' stanzas {@linkplain #admit wait} for that.
 *   <li>The successor's presence replaces that of the former instance. What is left at the timeout is withdrawn.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class BridgeHandover implements AutoCloseable {
    public static final StanzaError NOT_READY = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "this call is being handed over to another instance of the bridge; try again shortly");

    private static final Logger LOG = LoggerFactory.getLogger(BridgeHandover.class);
    private static final int MAX_JOINS_IN_FLIGHT = 500;

    /** What a queue does with a stanza for a component. */
    public enum Verdict {
        SEND,
        WAIT,
        /** The sender gets {@link #NOT_READY}. */
        REFUSE,
        /** The stanza is a presence update, which the repeated join will contain. */
        DISCARD
    }

    /** What a handover needs from the router. */
    public interface Routing {
        /** Sends a stanza ahead of those that are queued for the bridge. Returns false if it was not sent. It is lost if the connection fails. */
        boolean sendFirst(ComponentConnectionEntry connection, Stanza stanza, @Nullable UserSession sender);

        /** Returns whether the routing filters let a session's stanza pass. Runs on the session's event loop. */
        boolean isAllowed(Stanza stanza, UserSession sender);

        /** Like {@link #sendFirst}, for an allowed join of the session with this ID, on any node. */
        void sendJoin(ComponentConnectionEntry connection, Presence join, String session);

        /** Writes a stanza to a connection on this node. It is neither tracked nor filtered as a duplicate. */
        void write(ComponentConnectionEntry connection, Stanza stanza);

        /** Routes a stanza that the server sends in a call's name. */
        void route(Stanza stanza);

        /** Delivers an unavailable presence that ends the available one from this instance. */
        void withdraw(UserSession session, Presence unavailable, String instance);

        /** Sends the queued stanzas that are no longer delayed. */
        void advanceQueues();

        /** Sends the departures for the presence that sessions still have from an instance. */
        void withdrawPresence(String domain, String instance);
    }

    private final BridgeInstances instances;
    private final GuestReadmitter guests;
    private final CallJoinStore joins;
    private final Timers timers;
    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final CallRecordStore records;
    private final CallRecorder recorder;
    private final CallRecordCleaner cleaner;
    private final JoinFetcher fetcher;
    private final List<ListenerRegistration> subscriptions;
    /** The takeover by the latest holder of each domain's lease. */
    private final Map<String, Takeover> takeovers = new ConcurrentHashMap<>();
    /** The running handovers, by the domain and the ID of the former instance. */
    private final Map<List<String>, Calls> running = new ConcurrentHashMap<>();

    private volatile @Nullable Routing routing;
    private volatile boolean closed;

    /** @param hasHandover whether a domain belongs to a call bridge with that setting */
    public BridgeHandover(
            Cluster cluster,
            ConnectorLeases leases,
            Endpoints endpoints,
            Predicate<String> hasHandover,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.leases = leases;
        this.timers = timers;
        instances = new BridgeInstances(cluster, leases, hasHandover);
        guests = new GuestReadmitter(
                new AdmissionRequestStore(cluster),
                instances,
                timers,
                (connection, request) -> routing().sendFirst(connection, request, null),
                registry);
        records = new CallRecordStore(cluster, leases, timers, registry);
        recorder = new CallRecorder(records, instances, timers);
        cleaner = new CallRecordCleaner(cluster, records, instances, leases, timers, this::isValid);
        joins = new CallJoinStore(instances, guests);
        fetcher = new JoinFetcher(
                cluster, endpoints, joins, timers, (join, sender) -> routing().isAllowed(join, sender));
        subscriptions = List.of(
                leases.onEnded((address, session) -> hold(address, BridgeInstances.idOf(session))),
                leases.onChanged(this::onLeaseChanged),
                records.onChanged(call -> {
                    Takeover takeover = takeovers.get(call.domain());
                    if (takeover != null) {
                        takeover.onChanged(call);
                    }
                }));
    }

    /** Must be called before this node has a session. */
    public void setRouting(Routing routing) {
        this.routing = routing;
        leases.all().forEach(this::onLeaseChanged);
        timers.after(CallRecordCleaner.INTERVAL, this::clean);
    }

    private void clean() {
        if (!closed) {
            timers.after(CallRecordCleaner.INTERVAL, this::clean);
            cleaner.run();
        }
    }

    private void onLeaseChanged(String address, Lease lease) {
        Lease.Holder holder = lease.holder();
        if (holder == null
                || routing == null
                || !ConnectorLeases.isComponent(address)
                || !instances.isOrdered(address)) {
            return;
        }
        Takeover fresh = new Takeover(
                new Takeover.Services(cluster, records, instances, guests, fetcher, routing(), timers, this::isValid),
                address,
                holder);
        if (fresh.equals(takeovers.merge(address, fresh, (known, next) -> known.isOf(holder) ? known : next))) {
            fresh.start();
        }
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

    public CallRecorder recorder() {
        return recorder;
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
            timers.after(Duration.ZERO, calls::addUnrecorded);
            Handover.start(timers, end, MAX_JOINS_IN_FLIGHT, calls);
        }
        return true;
    }

    /** Decides about the oldest stanza in a component's queue. The server's own requests do not depend on a join. */
    public Verdict admit(String domain, Stanza stanza) {
        Takeover takeover = takeovers.get(domain);
        Jid from = stanza.from();
        Jid to = stanza.to();
        if ((running.isEmpty() && takeover == null)
                || from == null
                || to == null
                || (from instanceof DomainJid && !(stanza instanceof Presence))) {
            return Verdict.SEND;
        }
        if (running.values().stream().anyMatch(each -> each.isDelaying && each.domain.equals(domain))) {
            return Verdict.WAIT;
        }
        Verdict verdict =
                takeover == null || to.local() == null ? Verdict.SEND : takeover.admit(stanza, from, to.bare());
        // A connection without a lease gets no joins, so nothing waits for them.
        return verdict == Verdict.SEND || instances.sender(domain).equals(BridgeInstances.NONE)
                ? Verdict.SEND
                : verdict;
    }

    @Override
    public void close() {
        closed = true;
        subscriptions.forEach(ListenerRegistration::close);
        takeovers.values().forEach(Takeover::stop);
        records.close();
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

        /** A participant that has joined before an upgrade, or beyond a limit, has no seat. It must be told and counted nevertheless. */
        void addUnrecorded() {
            if (instances.isOrdered(domain)) {
                joins.forEachConfirmedBy(domain, former, (session, join) -> {
                    Jid call = join.address().bare();
                    if (records.findSeat(call, session.address()) == null
                            && records.size() < CallRecordStore.MAX_ROWS) {
                        records.update(call, record -> record.onUnrecorded(session.address(), join.address(), former));
                    }
                });
            }
        }

        /** Tells this node's participants that no successor has taken back why they leave their calls. */
        private void removeParticipants() {
            AtomicInteger count = new AtomicInteger();
            joins.forEachConfirmedBy(domain, former, (session, join) -> {
                count.incrementAndGet();
                Jid occupant = Objects.requireNonNull(join.occupant());
                routing()
                        .withdraw(
                                session,
                                Muc.removal(occupant, session.address(), HandoverOutcome.TIMED_OUT.reason()),
                                former);
            });
            if (count.get() > 0) {
                LOG.warn(
                        "no instance of {} has taken back {} participants on this node within {} s, so they must join again;"
                                + " check the logs of its programs and \"xmpp callbridge status\"",
                        domain,
                        count,
                        Handover.TIMEOUT.toSeconds());
            }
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
                removeParticipants();
                routing().withdrawPresence(domain, former);
            }
            return !isOver;
        }

        /** A connection without a lease gets no joins, so nothing waits for them. */
        private boolean isReadyForStanzas(List<Participant> waiting) {
            return connectedNanos == null
                    ? instances.sender(domain).equals(BridgeInstances.NONE)
                    : waiting.isEmpty() || timers.nanos() - connectedNanos >= Takeover.MAX_DELAY.toNanos();
        }
    }
}

package org.trestle.xmpp.handover;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.handover.CallJoinStore.Participant;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;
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
 * <p>In a pool, these steps apply to each call whose {@link CallPlacement} gets another owner. Thread-safe.
 *
 * <p>Each node measures the timeout with its own clock. If the successor confirms a join near its end, the user may first be told that they
 * have left the call, and then that they are in it.
 */
public final class BridgeHandover implements AutoCloseable {
    public static final StanzaError NOT_READY = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "this call is being handed over to another instance of the bridge; try again shortly");

    public static final StanzaError RESERVED_ID = StanzaError.of(
            StanzaError.Condition.BAD_REQUEST,
            "IDs that begin with " + CallReplay.ID_PREFIX
                    + " are reserved for the server's own requests; use another ID");

    private static final Logger LOG = LoggerFactory.getLogger(BridgeHandover.class);
    private static final int MAX_JOINS_IN_FLIGHT = 500;

    private static final String TERMINATION_ID_PREFIX = "handover-terminate-";

    private static final String NOT_HANDED_OVER =
            "the call was ended, because the instance of the bridge that had it has stopped";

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

        /** Returns whether a session's departure from a call waits in a queue. Runs on the session's event loop. */
        boolean queuesDeparture(UserSession session, Jid call);

        /** Returns whether a queue may still send a session's available presence to a call. Runs on the session's event loop. */
        boolean hasJoinInFlight(UserSession session, Jid call);

        /** Like {@link #sendFirst}, for an allowed join of the session with this ID, on any node. */
        void sendJoin(ComponentConnectionEntry connection, Presence join, String session);

        /** Writes a stanza to a connection on this node. It is neither tracked nor filtered as a duplicate. */
        void write(ComponentConnectionEntry connection, Stanza stanza);

        /** Routes a stanza that the server sends in a call's name. */
        void route(Stanza stanza);

        /** Sends the queued stanzas that are no longer delayed. */
        void advanceQueues();

        /** Sends the departures for the presence that sessions have from those addresses and instances of a bridge that match. */
        void withdrawPresence(String domain, BiPredicate<Jid, String> isWithdrawn);
    }

    private final BridgeInstances instances;
    private final GuestReadmitter guests;
    private final CallJoinStore joins;
    private final Timers timers;
    private final ConnectorLeases leases;
    private final Pools pools;
    private final FormerOwnerNotifier formerOwners;
    private final CallRecordStore records;
    private final CallRecorder recorder;
    private final CallRecordCleaner cleaner;
    private final ProtectedRoomGuard protectedRooms;
    private final JoinFetcher fetcher;
    private final List<ListenerRegistration> subscriptions;
    /** The takeover by the latest holder of each domain's lease. */
    private final Map<String, Takeover> takeovers = new ConcurrentHashMap<>();
    /** The takeovers in pools, by the successor's term and the time at which it has been given their calls. */
    private final Map<List<Object>, Takeover> poolTakeovers = new ConcurrentHashMap<>();

    /** The running handovers, by the domain, the ID of the former instance, and the time at which it has lost the calls. */
    private final Map<List<Object>, Calls> running = new ConcurrentHashMap<>();

    private volatile @Nullable Routing routing;
    private volatile boolean closed;

    /** @param hasHandover whether a domain belongs to a call bridge with that setting */
    public BridgeHandover(
            Pools pools, Endpoints endpoints, Predicate<String> hasHandover, Timers timers, MeterRegistry registry) {
        Cluster cluster = pools.cluster();
        this.leases = pools.leases();
        this.pools = pools;
        this.timers = timers;
        instances = new BridgeInstances(pools, hasHandover);
        guests = new GuestReadmitter(instances, (to, request) -> routing().sendFirst(to, request, null), registry);
        records = new CallRecordStore(cluster, instances, timers, registry);
        recorder = new CallRecorder(records, instances, timers);
        BiConsumer<ComponentConnectionEntry, Stanza> writer =
                (to, stanza) -> routing().write(to, stanza);
        protectedRooms = new ProtectedRoomGuard(records, instances, recorder, writer);
        cleaner = new CallRecordCleaner(pools, records, instances, this::isValid);
        joins = new CallJoinStore(instances, guests);
        fetcher = new JoinFetcher(pools, endpoints, joins, this::mayRepeat);
        formerOwners = new FormerOwnerNotifier(instances, records, endpoints, writer);
        subscriptions = List.of(
                cluster.onServing(recorder::onServingChanged),
                leases.onEnded(this::onLeaseEnded),
                leases.onChanged(this::onLeaseChanged),
                pools.placements().onChanged((call, placement) -> onPlaced(placement)),
                cluster.directory().listen(formerOwners),
                records.onChanged(call -> Stream.concat(
                                Stream.ofNullable(takeovers.get(call.domain())), poolTakeovers.values().stream())
                        .forEach(each -> each.onChanged(call))));
    }

    /** Must be called before this node has a session. */
    public void setRouting(Routing routing) {
        this.routing = routing;
        leases.all().forEach(this::onLeaseChanged);
        pools.placements().all("").forEach(this::onPlaced);
        timers.after(CallRecordCleaner.INTERVAL, this::clean);
    }

    /**
     * A join that follows a queued departure is queued too. Repeating it would let it overtake that departure. An unanswered join that is
     * still in flight reaches the successor by itself.
     */
    private boolean mayRepeat(Stanza join, UserSession sender) {
        Jid call = Objects.requireNonNull(join.to()).bare();
        Seat seat = records.findSeat(call, sender.address());
        boolean isUnanswered = seat != null && seat.state == Seat.State.JOINING;
        return !routing().queuesDeparture(sender, call)
                && !(isUnanswered && routing().hasJoinInFlight(sender, call))
                && routing().isAllowed(join, sender);
    }

    private void clean() {
        if (!closed) {
            timers.after(CallRecordCleaner.INTERVAL, this::clean);
            cleaner.run();
            protectedRooms.askHomes();
        }
    }

    /** Called about once a second while this node serves. */
    public void tick() {
        poolTakeovers.values().removeIf(Takeover::isOver);
        formerOwners.tick();
    }

    private void onLeaseEnded(String address, String session) {
        if (routing == null || !ConnectorLeases.isComponent(address)) {
            return;
        }
        if (LeaseAddress.isInPool(address)) {
            timers.after(Duration.ZERO, () -> withdrawLostCalls(LeaseAddress.jidOf(address)));
        } else {
            hold(Jid.of(address), BridgeInstances.idOf(session));
        }
    }

    private void onPlaced(@Nullable CallPlacement placement) {
        if (placement != null && placement.state() == CallPlacement.State.IDLE && routing != null) {
            timers.after(Duration.ZERO, () -> protectedRooms.askHome(placement.call(), false));
        }
        if (placement != null && !placement.formers().isEmpty() && routing != null) {
            String former = placement.formers().get(0).session();
            hold(placement.call(), BridgeInstances.idOf(former));
            formerOwners.onMoved(placement);
            // The later changes of a placement only concern its state.
            if (placement.changed().equals(placement.since())) {
                takeoverOf(placement);
            }
        }
    }

    /** Returns the takeover to which a pool's call belongs, and starts it if necessary. Returns null if the owner has gone. */
    private @Nullable Takeover takeoverOf(CallPlacement placement) {
        Lease.Holder owner = pools.leaseOf(placement).holder();
        if (owner == null) {
            return null;
        }
        Takeover fresh = newTakeover(placement.call().domain(), owner);
        Takeover known = poolTakeovers.putIfAbsent(keyOf(placement), fresh);
        if (known == null) {
            fresh.start();
            return fresh;
        }
        known.onChanged(placement.call());
        return known;
    }

    private static List<Object> keyOf(CallPlacement placement) {
        return List.of(placement.term(), placement.since());
    }

    private Takeover newTakeover(String domain, Lease.Holder holder) {
        var services = new Takeover.Services(records, instances, guests, fetcher, routing(), timers, this::isValid);
        return new Takeover(services, domain, holder);
    }

    private void onLeaseChanged(String address, Lease lease) {
        Lease.Holder holder = lease.holder();
        if (holder == null
                || routing == null
                || !ConnectorLeases.isComponent(address)
                || LeaseAddress.isInPool(address)
                || pools.isPool(address)
                || !instances.isEnabled(address)) {
            return;
        }
        Takeover fresh = newTakeover(address, holder);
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

    public ProtectedRoomGuard protectedRooms() {
        return protectedRooms;
    }

    /** Returns whether the bridge has accepted nobody into a call, and nobody but this user waits for that. */
    public boolean isVacantFor(Jid call, Jid user) {
        CallRecord record = records.find(call);
        return record == null
                || (!record.hasBegun()
                        && record.seats().stream()
                                .allMatch(each -> each.state == Seat.State.LEFT || each.user.equals(user))
                        && record.directSessions.values().stream()
                                .allMatch(each -> each.peer().bare().equals(user.bare())));
    }

    /** Returns whether the bridge has accepted somebody who is still in a call. */
    public boolean hasBegun(Jid call) {
        CallRecord record = records.find(call);
        return record != null && record.hasBegun();
    }

    /** Returns a number that rises when the bridge confirms a user's join, even if the same commit records its departure. */
    public long orderOf(Jid call, Jid user) {
        Seat seat = records.findSeat(call, user);
        return seat == null ? 0 : seat.order;
    }

    /** Reports each call whose record has changed, on the thread that applies the log. */
    public ListenerRegistration onRecordChanged(Consumer<Jid> listener) {
        return records.onChanged(listener);
    }

    /** Returns whether an address is known as a room with an owner. */
    public boolean isRoom(Jid call) {
        CallRecord record = records.findWithoutSeats(call);
        return record != null && record.settings().owner() != null;
    }

    public CallJoinStore joins() {
        return joins;
    }

    /** Returns whether an instance's presence from an address is in effect, because it has the call or the call is being handed over. */
    public boolean isValid(Jid address, String instance) {
        if (instances.holder(address).equals(instance) || hold(address, instance)) {
            return true;
        }
        // In a pool, an instance can also send from addresses that are none of its calls.
        return pools.isPool(address.domain())
                && instances.endOf(address, instance) == null
                && instances.ownLease(address.domain(), instance) != null;
    }

    /** Returns whether a call waits for the successor of an instance. It also begins the handover on a node that has started since. */
    private boolean hold(Jid address, String instance) {
        Instant end = instances.hasHandover(address.domain()) ? instances.endOf(address, instance) : null;
        if (end == null || Handover.hasTimedOut(end, timers.now()) || routing == null) {
            return false;
        }
        Calls calls = new Calls(Jid.of(address.domain()), instance, end);
        if (running.putIfAbsent(calls.key(), calls) == null) {
            timers.after(Duration.ZERO, calls::addUnrecorded);
            Handover.start(timers, end, MAX_JOINS_IN_FLIGHT, calls);
        }
        return true;
    }

    /** Withdraws the presence that this node's sessions have from calls that no instance continues. */
    private void withdrawLostCalls(String domain) {
        AtomicInteger count = new AtomicInteger();
        joins.forEachConfirmed(domain, (session, join) -> {
            if (!isValid(join.address(), join.instance())) {
                count.incrementAndGet();
            }
        });
        if (count.get() > 0 && instances.hasHandover(domain)) {
            LOG.warn(
                    "no instance of {} has taken back {} participants on this node within {} s, so they must join again;"
                            + " check the logs of its programs and \"xmpp callbridge status\"",
                    domain,
                    count,
                    Handover.TIMEOUT.toSeconds());
        }
        routing().withdrawPresence(domain, this::isLost);
    }

    /** Presence from before a bridge became a pool names no instance. It is that of its call's first owner. */
    private boolean isLost(Jid address, String instance) {
        return BridgeInstances.isInstance(instance)
                ? !isValid(address, instance)
                : pools.isPool(address.domain())
                        && !instances.leaseOf(address).history().isEmpty();
    }

    /** Returns why a participant is removed whose instance has ended. */
    public String reasonOfLoss(String domain) {
        return instances.hasHandover(domain) ? HandoverOutcome.TIMED_OUT.reason() : NOT_HANDED_OVER;
    }

    /** Returns whether a pool's call that has lost its owner may still continue on another instance. */
    public boolean awaitsSuccessor(CallPlacement placement) {
        return hold(placement.call(), BridgeInstances.idOf(placement.term()));
    }

    /** Ends the calls without a join that a lost instance has had at an address. */
    public CompletionStage<?> endDirectSessions(Jid call) {
        Predicate<DirectSession> isLost = each -> instances.ownLease(call.domain(), each.instance()) == null;
        Stream.ofNullable(records.find(call))
                .flatMap(record -> record.directSessions.values().stream())
                .filter(isLost.and(DirectSession::isJingle))
                .forEach(
                        each -> routing().route(each.termination(TERMINATION_ID_PREFIX + each.sid(), NOT_HANDED_OVER)));
        return records.update(call, record -> record.directSessions.values().removeIf(isLost));
    }

    /** Returns whether the answer to a peer's request would count as one to a request of the handover. */
    public boolean imitatesRequest(String domain, Stanza stanza) {
        return stanza instanceof Iq iq
                && iq.isRequest()
                && iq.id().startsWith(CallReplay.ID_PREFIX)
                && instances.isEnabled(domain);
    }

    /** Returns whether a stanza answers a request that the server has sent in a lost instance's name. */
    public static boolean answersTermination(Stanza stanza) {
        return stanza instanceof Iq iq && !iq.isRequest() && iq.id().startsWith(TERMINATION_ID_PREFIX);
    }

    /** Removes the participants of a pool's call that no instance continues. Local sessions are told by their own nodes. */
    public CompletionStage<?> endCall(CallPlacement placement) {
        Jid call = placement.call();
        CallRecord record = records.find(call);
        List<Seat> seats = record == null ? List.of() : record.participants();
        seats.stream()
                .filter(seat -> !seat.isLocal)
                .forEach(seat -> routing().route(Muc.removal(seat.address, seat.user, reasonOfLoss(call.domain()))));
        return records.update(
                call,
                current -> current.seats().stream()
                        .filter(seat -> instances.ownLease(call.domain(), seat.instance) == null)
                        .forEach(seat -> current.onDeparture(seat.user)));
    }

    /** Decides about the oldest stanza in the queue of a pool's call. */
    public Verdict admit(CallPlacement placement, Stanza stanza) {
        Jid from = stanza.from();
        if (placement.formers().isEmpty()
                || from == null
                || (from instanceof DomainJid && !(stanza instanceof Presence))) {
            return Verdict.SEND;
        }
        Takeover takeover = poolTakeovers.get(keyOf(placement));
        // An event loop can see a new placement before its listener has run.
        if (takeover == null && !Handover.hasTimedOut(placement.since(), timers.now())) {
            takeover = takeoverOf(placement);
        }
        return takeover == null ? Verdict.SEND : takeover.admit(stanza, from, placement.call());
    }

    /** Returns whether a bridge without a connection has calls that wait for its next instance. */
    public boolean isHandingOver(String domain) {
        return running.values().stream().anyMatch(each -> each.domain.equals(domain));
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
        return verdict == Verdict.SEND || instances.sender(to, "").equals(BridgeInstances.NONE)
                ? Verdict.SEND
                : verdict;
    }

    @Override
    public void close() {
        closed = true;
        subscriptions.forEach(ListenerRegistration::close);
        takeovers.values().forEach(Takeover::stop);
        poolTakeovers.values().forEach(Takeover::stop);
        records.close();
        guests.close();
    }

    /**
     * The calls that one instance has lost. The handover lasts until its timeout, because sessions can still arrive from a failed node. In a
     * pool, only joins are repeated, and stanzas wait for each call on its own.
     */
    private final class Calls implements Handover.Subject<Participant> {
        private final Jid bridge;
        private final String domain;
        private final String former;
        private final Instant end;
        private final boolean isInPool;
        /** The connection that has carried each join. A bridge gets a join again only if that connection has failed. */
        private final Map<Participant, ComponentConnectionEntry> sent = new ConcurrentHashMap<>();

        private @Nullable ComponentConnectionEntry connection;
        private @Nullable Long connectedNanos;
        private volatile boolean isDelaying;

        Calls(Jid bridge, String former, Instant end) {
            this.bridge = bridge;
            this.domain = bridge.domain();
            this.former = former;
            this.end = end;
            isInPool = pools.isPool(domain);
            isDelaying = !isInPool;
        }

        List<Object> key() {
            return List.of(domain, former, end);
        }

        /** A participant that has joined before an upgrade, or beyond a limit, has no seat. It must be told and counted nevertheless. */
        void addUnrecorded() {
            if (instances.isEnabled(domain)) {
                joins.forEachConfirmed(domain, (session, join) -> {
                    Jid call = join.address().bare();
                    if (join.instance().equals(former)
                            && instances.endOf(call, former) != null
                            && records.findSeat(call, session.address()) == null
                            && records.size() < CallRecordStore.MAX_ROWS) {
                        records.update(call, record -> record.onUnrecorded(session.address(), join.address(), former));
                    }
                });
            }
        }

        @Override
        public String description() {
            return "participants of " + domain;
        }

        /** The time of the program's start does not count, and the admissions that have timed out during it are repeated at once. */
        @Override
        public @Nullable String successor() {
            connection = instances.connection(bridge);
            boolean isStarting = instances.isStarting(domain, instances.holder(bridge));
            if (connection != null && (connectedNanos == null || isStarting)) {
                connectedNanos = timers.nanos();
            }
            return connection == null ? null : BridgeInstances.of(connection) + (isStarting ? " starting" : "");
        }

        /** If the successor has ended too, its own handover includes these participants. */
        @Override
        public List<Participant> waiting() {
            return instances.hasEndedLast(bridge, former)
                    ? joins.unknownTo(domain, instances.holder(bridge))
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
            ComponentConnectionEntry to = instances.connection(bridge);
            ComponentConnectionEntry earlier = sent.get(participant);
            if (to == null
                    || !instances.hasEndedLast(bridge, former)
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
            boolean isOver = hasTimedOut
                    || !instances.hasHandover(domain)
                    || (!isInPool && instances.endOf(bridge, former) == null);
            if (isDelaying && (isOver || isReadyForStanzas(waiting))) {
                isDelaying = false;
                routing().advanceQueues();
            }
            if (isOver) {
                running.remove(key());
                withdrawLostCalls(domain);
            }
            return !isOver;
        }

        /** A connection without a lease gets no joins, so nothing waits for them. */
        private boolean isReadyForStanzas(List<Participant> waiting) {
            return connectedNanos == null
                    ? instances.sender(bridge, "").equals(BridgeInstances.NONE)
                    : waiting.isEmpty() || timers.nanos() - connectedNanos >= Takeover.MAX_DELAY.toNanos();
        }
    }
}

package org.trestle.xmpp.route.presence;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RouteOutcome;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.PresenceTracker;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.route.presence.PresenceChange.Kind;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.ContactChange;
import org.trestle.xmpp.session.PresenceBroadcasts;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Sends a session's broadcast presence once to every node. Each node records it in its {@link PresenceCache}, passes it to the
 * subscribers that it serves, and answers their probes from the cache. The removal of a session from the directory is its
 * unavailable presence, because its own node may have failed. Thread-safe.
 *
 * <p>A node that lacks the presence of an available session, or may have missed a change, asks that session's node to repeat
 * it. A session that moves here gets the changes of the time before its move again.
 */
public final class PresenceBroadcaster
        implements PresenceBroadcasts,
                PresenceWatcher.Host,
                PresenceTracker.Broadcasts,
                ClusterSessionDirectory.Listener,
                AutoCloseable {
    /** Whether other nodes may have the session's presence. It is then broadcast even after the last subscriber has left. */
    private static final SessionAttribute<Boolean> ANNOUNCED = SessionAttribute.flag("presence-announced");

    /** Whether the session has got presence from a cache that was being repaired. Its next node then sends everything. */
    private static final SessionAttribute<Boolean> INCOMPLETE = SessionAttribute.flag("presence-incomplete");

    /** A node may have stopped to deliver and replicate presence this long before its sessions are suspended or moved. */
    private static final int REPLAY_TICKS = 30;

    /** A departure waits this long for a slow client. Other nodes keep it longer, in case that client's node fails. */
    private static final int MAX_DEPARTURE_DELAY_TICKS = 30;

    /** Two nodes may count this many ticks more or less in the same time, if one of them stops serving. */
    private static final int TICK_MARGIN = 10;

    private static final int REQUEST_INTERVAL_TICKS = 3;

    /** The limit of deliveries that are queued for the event loops. Further recipients catch up from the cache. */
    private static final int MAX_QUEUED_DELIVERIES = 100_000;

    /** @param position the change's place among the deliveries from the log; see {@link RecipientDeliverySequencer} */
    private record Recipient(PresenceWatcher watcher, long position) {}

    /** @param replayAfter the sequence number after which the session may lack changes */
    private record Move(long replayAfter, long tick) {}

    private final Cluster cluster;
    private final ClusterSessionDirectory directory;
    private final Endpoints endpoints;
    private final LogDeliveryQueue fromLog;
    private final RoutingFrameSender link;
    private final PresenceRules subscriptions;
    private final BiPredicate<Jid, Jid> blocks;
    private final PresenceTracker tracker;
    private final RouteMeters meters;
    private final Consumer<Envelope> router;
    private final PresenceCache cache;
    private final EarlierChangesQuery earlierChanges;
    private final List<ListenerRegistration> registrations;
    private final AtomicInteger queuedDeliveries = new AtomicInteger();

    /** The sessions whose presence this node awaits. */
    private final Map<String, FullJid> requested = new ConcurrentHashMap<>();

    /** The addresses whose presence has come from a session or a node that the directory did not list for them. */
    private final Set<FullJid> unverified = ConcurrentHashMap.newKeySet();

    /** The local sessions that are {@link #INCOMPLETE}. */
    private final Set<ClientSession> awaitingRepair = ConcurrentHashMap.newKeySet();

    /** The local sessions whose last broadcast has not reached every node. */
    private final Set<String> unsent = ConcurrentHashMap.newKeySet();

    /** Guards the changes of the cache and the following fields. A watcher thus gets each change at its start or later. */
    private final Object lock = new Object();

    private final Map<BareJid, List<PresenceWatcher>> watchers = new ConcurrentHashMap<>();
    private final Map<String, Move> moves = new HashMap<>();

    /** The sessions that have recently become unavailable in the directory, with the tick at which they did. */
    private final Map<String, Long> withdrawn = new HashMap<>();

    private long flushedDepartures;

    /** Until this tick, a session that moves here may lack departures that the full cache has forgotten. */
    private long incompleteUntil;

    private long ticks;

    /**
     * @param blocks whether the account of the first address blocks the second address
     * @param router routes a probe
     */
    public PresenceBroadcaster(
            RouterDependencies dependencies,
            RoutingFrameSender link,
            PresenceRules subscriptions,
            BiPredicate<Jid, Jid> blocks,
            PresenceTracker tracker,
            RouteMeters meters,
            Consumer<Envelope> router) {
        this.cluster = dependencies.cluster();
        this.directory = cluster.directory();
        this.endpoints = dependencies.endpoints();
        this.fromLog = dependencies.delivery().fromLog();
        this.link = link;
        this.subscriptions = subscriptions;
        this.blocks = blocks;
        this.tracker = tracker;
        this.meters = meters;
        this.router = router;
        this.cache = new PresenceCache(tracker.budget());
        this.earlierChanges = new EarlierChangesQuery(cluster, dependencies.timers(), this::recentChanges);
        this.registrations = List.of(directory.listen(this), cluster.onServing(this::onServingChanged));
    }

    @Override
    public boolean isComponent(Jid address) {
        return tracker.isComponentAddress(address);
    }

    @Override
    public boolean isEnabled() {
        return cluster.level() >= Cluster.LEVEL_CONNECTORS_AND_GRANTS;
    }

    // The following methods send the presence of this node's sessions.

    @Override
    public void broadcast(ClientSession session, Presence presence) {
        List<BareJid> subscribers =
                subscriptions.localSubscribers(session.address().bareJid());
        if (!subscribers.isEmpty() || session.get(ANNOUNCED)) {
            session.set(ANNOUNCED, true);
            Frame.Broadcast broadcast = new Frame.Broadcast(session.id(), false, presence);
            otherNodes().forEach(node -> sendTo(node, broadcast, session));
            accept(session.address(), broadcast, subscribers);
        }
    }

    private List<NodeId> otherNodes() {
        return cluster.status().servers().stream()
                .map(ClusterStatus.Peer::id)
                .filter(node -> !node.equals(cluster.self()))
                .toList();
    }

    private void sendTo(NodeId node, Frame.Broadcast broadcast, ClientSession session) {
        if (node.equals(cluster.self())) {
            receive(node, broadcast);
        } else if (!link.send(node, broadcast, session)) {
            unsent.add(session.id());
        }
    }

    /** Sends the current presence of a local session to one node. */
    public void repeat(NodeId node, String sessionId) {
        if (endpoints.get(sessionId) instanceof ClientSession session) {
            session.runLater(() -> {
                if (!session.isClosed() && !session.isRestoring() && !session.isSuperseded()) {
                    Presence current = Objects.requireNonNullElse(
                            session.presence(), Presence.of(Presence.Type.UNAVAILABLE, session.address(), null));
                    session.set(ANNOUNCED, true);
                    sendTo(node, new Frame.Broadcast(sessionId, true, current), session);
                }
            });
        }
    }

    // The following methods record the changes of presence, and pass them to the watchers.

    /** Handles the broadcast of a session on any node. */
    public void receive(NodeId node, Frame.Broadcast broadcast) {
        FullJid jid = (FullJid) Objects.requireNonNull(broadcast.presence().from());
        accept(jid, broadcast, subscriptions.localSubscribers(jid.bareJid()));
        Binding binding = binding(jid);
        if (binding == null
                || !binding.session().equals(broadcast.session())
                || !binding.node().equals(node)) {
            unverified.add(jid);
        }
    }

    private void accept(FullJid jid, Frame.Broadcast broadcast, List<BareJid> subscribers) {
        requested.remove(broadcast.session());
        Presence presence = broadcast.presence();
        Kind kind = presence.type() == Presence.Type.AVAILABLE ? Kind.AVAILABLE : Kind.UNAVAILABLE;
        Runnable ownDeliveries;
        synchronized (lock) {
            PresenceChange known = cache.of(jid);
            boolean isSameSession = known != null && known.session().equals(broadcast.session());
            boolean isKnown = kind == Kind.AVAILABLE
                    ? known != null && isSameSession && presence.equals(known.presence())
                    : known == null ? !withdrawn.containsKey(broadcast.session()) : !known.isAvailable();
            if ((known != null && isSameSession && known.kind() == Kind.ENDED) || (broadcast.isRepeated() && isKnown)) {
                return;
            }
            ownDeliveries =
                    distribute(cache.record(jid, broadcast.session(), kind, presence, currentLoop()), subscribers);
        }
        ownDeliveries.run();
    }

    @Override
    public void updated(Binding before, Binding after) {
        if (isEnabled()
                && SessionAvailabilityCodec.isAvailable(before)
                && !SessionAvailabilityCodec.isAvailable(after)) {
            synchronized (lock) {
                // The session's node may fail before it broadcasts that, and the session's end would then go unnoticed.
                withdrawn.put(after.session(), ticks);
            }
        }
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        requested.remove(binding.session());
        boolean wasAvailable = SessionAvailabilityCodec.isAvailable(binding);
        synchronized (lock) {
            moves.remove(binding.session());
            wasAvailable |= withdrawn.remove(binding.session()) != null;
        }
        if (isEnabled() && Jid.parse(binding.account() + '/' + binding.resource()) instanceof FullJid jid) {
            end(jid, binding.session(), wasAvailable);
        }
    }

    /** @param wasAvailable whether subscribers may have seen the session although this node has not */
    private void end(FullJid jid, String session, boolean wasAvailable) {
        if (!wasAvailable && cache.of(jid) == null) {
            return;
        }
        List<BareJid> subscribers = subscriptions.localSubscribers(jid.bareJid());
        Runnable ownDeliveries;
        synchronized (lock) {
            PresenceChange known = cache.of(jid);
            boolean hasEnded = (known != null && known.isAvailable())
                    ? known.session().equals(session)
                    : (wasAvailable
                            && (!subscribers.isEmpty() || isYoung())
                            && (known == null || !known.session().equals(session)));
            if (!hasEnded) {
                return;
            }
            ownDeliveries = distribute(cache.record(jid, session, Kind.ENDED, null, currentLoop()), subscribers);
        }
        ownDeliveries.run();
    }

    private @Nullable EventExecutor currentLoop() {
        EventExecutor loop = link.loop();
        return loop.inEventLoop() ? loop : null;
    }

    @Override
    public boolean announcesEndOf(Binding sender, ClientSession recipient) {
        return isEnabled()
                && SessionAvailabilityCodec.isAvailable(sender)
                && watcherOf(recipient) != null
                && Jid.parse(sender.account()) instanceof BareJid account
                && isSubscriber(account, recipient.address().bareJid());
    }

    /**
     * Queues a change for the event loops of its recipients. Returns the deliveries of the caller's own loop. They must run at
     * once, because the sender's next stanza would overtake them.
     */
    private Runnable distribute(PresenceChange change, List<BareJid> subscribers) {
        Map<EventLoop, List<Recipient>> byLoop = new LinkedHashMap<>();
        for (BareJid subscriber : subscribers) {
            for (PresenceWatcher watcher : watchers.getOrDefault(subscriber, List.of())) {
                RecipientDeliverySequencer order =
                        watcher.session().congestion().queued();
                long position = order.position();
                if (order.isBehindLog(position)) {
                    fromLog.requestClose();
                }
                byLoop.computeIfAbsent(watcher.session().loop(), loop -> new ArrayList<>())
                        .add(new Recipient(watcher, position));
            }
        }
        Runnable ownDeliveries = () -> {};
        for (Map.Entry<EventLoop, List<Recipient>> each : byLoop.entrySet()) {
            if (each.getKey().inEventLoop()) {
                ownDeliveries = () -> deliver(change, each.getValue());
            } else {
                queue(change, each.getValue());
            }
        }
        return ownDeliveries;
    }

    private void queue(PresenceChange change, List<Recipient> recipients) {
        if (queuedDeliveries.get() > MAX_QUEUED_DELIVERIES) {
            for (Recipient each : recipients) {
                if (each.watcher.firstDropped.compareAndSet(0, change.sequence())) {
                    each.watcher.session().runLater(() -> each.watcher.missed(each.watcher.firstDropped.getAndSet(0)));
                }
            }
            return;
        }
        queuedDeliveries.addAndGet(recipients.size());
        recipients.get(0).watcher.session().runLater(() -> {
            queuedDeliveries.addAndGet(-recipients.size());
            // A later change that this loop has recorded itself has been delivered already.
            PresenceChange latest = cache.of(change.jid());
            EventExecutor recorder = latest == null ? null : latest.loop();
            if (recorder == null || !recorder.inEventLoop()) {
                deliver(change, recipients);
            }
        });
    }

    private static void deliver(PresenceChange change, List<Recipient> recipients) {
        for (Recipient each : recipients) {
            each.watcher.session().congestion().queued().deliver(each.position, () -> each.watcher.changed(change));
        }
    }

    // The following methods start and end the watchers.

    @Override
    public void watch(ClientSession session) {
        startWatcher(session, false);
    }

    @Override
    public void continueAfterMove(ClientSession session) {
        if (session.presence() != null) {
            startWatcher(session, true);
        }
        if (isEnabled()) {
            session.runLater(() -> repairAfterMove(session));
        }
    }

    private void repairAfterMove(ClientSession session) {
        if (session.isClosed() || session.isSuperseded()) {
            return;
        }
        session.presenceState().repeatAfterMove();
        Presence current = session.presence();
        for (Jid subscriber : subscriptions.otherSubscribers(session.address().bareJid())) {
            // A component that has lost the same node may have probed in vain.
            if (current != null && subscriber.local() == null && isComponent(subscriber)) {
                session.context().router().route(current.withTo(subscriber), session);
            }
        }
        int knownTicks;
        synchronized (lock) {
            if (!isYoung()) {
                return;
            }
            knownTicks = (int) Math.max(0, ticks - TICK_MARGIN);
        }
        otherNodes()
                .forEach(node -> earlierChanges.ask(node, session, knownTicks, changes -> catchUp(session, changes)));
    }

    /** Returns whether a session that moves here may have missed changes from before this node's start. Needs the lock. */
    private boolean isYoung() {
        return ticks < 2 * REPLAY_TICKS;
    }

    /** Returns the changes of an account's roster, and the addresses that its sessions must no longer show as available. */
    private List<ContactChange> recentChanges(BareJid account, int omittedTicks) {
        long upTo;
        synchronized (lock) {
            upTo = omittedTicks == 0 ? cache.sequence() : cache.sequenceBefore(omittedTicks);
        }
        List<ContactChange> ofRoster = subscriptions.recentChanges(account);
        Stream<PresenceChange> ofFormerContacts = ofRoster.stream()
                .flatMap(change -> change.lostTo() && change.contact() instanceof BareJid former
                        ? cache.of(former).stream()
                        : Stream.empty());
        Stream<PresenceChange> departures = Stream.concat(
                publishers(account).stream()
                        .flatMap(contact -> cache.of(contact).stream())
                        .filter(each ->
                                !each.isAvailable() && isSubscriber(each.jid().bareJid(), account)),
                ofFormerContacts.filter(each -> !each.isAvailable()));
        return Stream.concat(
                        ofRoster.stream(),
                        departures
                                .filter(each -> each.sequence() <= upTo)
                                .map(each -> new ContactChange(each.jid(), true, false)))
                .toList();
    }

    /** Sends a session those of another node's changes that this node has not seen. */
    private void catchUp(ClientSession session, List<ContactChange> changes) {
        Set<ContactChange> seen =
                new HashSet<>(subscriptions.recentChanges(session.address().bareJid()));
        List<ContactChange> ofRoster = new ArrayList<>();
        for (ContactChange change : changes) {
            if (change.contact() instanceof FullJid departed) {
                if (cache.of(departed) == null && watcherOf(session) != null) {
                    sendEnd(session, departed, "");
                }
            } else if (!seen.contains(change)) {
                ofRoster.add(change);
            }
        }
        subscriptions.catchUp(session, ofRoster);
    }

    private void startWatcher(ClientSession session, boolean hasMoved) {
        if (session.isClosed()) {
            return;
        }
        PresenceWatcher watcher = new PresenceWatcher(session, cache, this);
        long now;
        boolean lacksDepartures;
        Move move;
        synchronized (lock) {
            lacksDepartures = hasMoved && ticks < incompleteUntil;
            List<PresenceWatcher> all = new ArrayList<>(watchersOf(session));
            all.add(watcher);
            watchers.put(session.address().bareJid(), List.copyOf(all));
            now = cache.sequence();
            move = moves.get(session.id());
        }
        boolean isIncomplete = session.get(INCOMPLETE);
        if (isIncomplete) {
            awaitingRepair.add(session);
        }
        if (lacksDepartures) {
            watcher.startOver(now);
        } else if (isEnabled()) {
            long after = !hasMoved || move == null || isIncomplete || session.get(PresenceWatcher.BEHIND)
                    ? 0
                    : move.replayAfter;
            watcher.start(after, hasMoved ? after : now, now);
        }
    }

    @Override
    public void unwatch(ClientSession session) {
        PresenceWatcher watcher = watcherOf(session);
        if (watcher != null) {
            watcher.stop();
            if (awaitingRepair.remove(session) && !session.isClosed()) {
                session.set(INCOMPLETE, false);
            }
            synchronized (lock) {
                List<PresenceWatcher> others = new ArrayList<>(watchersOf(session));
                others.remove(watcher);
                watchers.compute(
                        session.address().bareJid(), (account, all) -> others.isEmpty() ? null : List.copyOf(others));
            }
        }
    }

    private List<PresenceWatcher> watchersOf(ClientSession session) {
        return watchers.getOrDefault(session.address().bareJid(), List.of());
    }

    private @Nullable PresenceWatcher watcherOf(ClientSession session) {
        for (PresenceWatcher each : watchersOf(session)) {
            if (each.session().equals(session)) {
                return each;
            }
        }
        return null;
    }

    @Override
    public void suspended(Binding before, Binding after) {
        moved(before, after);
    }

    @Override
    public void moved(Binding before, Binding after) {
        if (SessionAvailabilityCodec.isAvailable(after)) {
            synchronized (lock) {
                Move earlier = moves.get(after.session());
                long replayAfter = earlier == null ? cache.sequenceBefore(REPLAY_TICKS) : earlier.replayAfter;
                moves.put(after.session(), new Move(replayAfter, ticks));
            }
        }
    }

    @Override
    public void contactAdded(ClientSession session, BareJid contact) {
        if (watcherOf(session) != null
                && isSubscriber(contact, session.address().bareJid())) {
            cache.of(contact).stream().filter(PresenceChange::isAvailable).forEach(each -> send(session, each, false));
            requestMissing(contact, session);
        }
    }

    @Override
    public void contactRemoved(ClientSession session, BareJid contact) {
        PresenceWatcher watcher = watcherOf(session);
        if (watcher == null) {
            return;
        }
        watcher.contactRemoved();
        // The client may lack a departure, and this node the presence that the client has from another one.
        Map<FullJid, String> sessions = new LinkedHashMap<>();
        cache.of(contact).forEach(each -> sessions.put(each.jid(), each.session()));
        directory.bindings(contact.toString()).stream()
                .filter(SessionAvailabilityCodec::isAvailable)
                .forEach(each -> sessions.put(contact.withResource(each.resource()), each.session()));
        sessions.forEach((jid, id) -> sendEnd(session, jid, id));
    }

    @Override
    public void blockListChanged(ClientSession session, Predicate<Jid> isAffected) {
        FullJid self = session.address();
        for (BareJid contact : watcherOf(session) == null ? List.<BareJid>of() : publishers(self.bareJid())) {
            for (PresenceChange each : cache.of(contact)) {
                if (!isAffected.test(each.jid())
                        || blocks.test(each.jid(), self)
                        || !isSubscriber(contact, self.bareJid())) {
                    continue;
                }
                if (blocks.test(self, each.jid())) {
                    session.pacedOutput().send(Presence.of(Presence.Type.UNAVAILABLE, each.jid(), self));
                } else if (each.isAvailable()) {
                    send(session, each, false);
                }
            }
        }
    }

    private void sendEnd(ClientSession recipient, FullJid contact, String contactSession) {
        send(recipient, new PresenceChange(contact, contactSession, Kind.ENDED, null, 0, 0, null), false);
    }

    @Override
    public void correct(FullJid contact, Presence routed, ClientSession recipient) {
        PresenceChange current = cache.of(contact);
        if (current != null
                && (current.isAvailable()
                        ? !routed.withTo(null).equals(current.presence())
                        : routed.type() == Presence.Type.AVAILABLE)
                && watcherOf(recipient) != null
                && isSubscriber(contact.bareJid(), recipient.address().bareJid())) {
            send(recipient, current, false);
        }
    }

    // The following methods serve the watchers.

    @Override
    public long sequence() {
        synchronized (lock) {
            return cache.sequence();
        }
    }

    @Override
    public List<BareJid> publishers(BareJid account) {
        return subscriptions.localPublishers(account);
    }

    @Override
    public boolean isSubscriber(BareJid account, BareJid watcher) {
        return subscriptions.isSubscriber(account, watcher);
    }

    @Override
    public void send(ClientSession session, PresenceChange change, boolean isLive) {
        FullJid from = change.jid();
        FullJid recipient = session.address();
        if (blocks.test(recipient, from) || blocks.test(from, recipient)) {
            return;
        }
        Presence presence = change.presence();
        if (!change.isAvailable()) {
            tracker.forget(new PresenceSenderIdentity(from, change.session()), session);
            presence = presence == null ? Presence.of(Presence.Type.UNAVAILABLE, from, null) : presence;
        }
        if (presence == null) {
            router.accept(new Envelope(Presence.of(Presence.Type.PROBE, recipient, from), null, 0));
            session.pacedOutput().charge(change.footprint());
            return;
        }
        meters.count(RouteOutcome.DELIVERED);
        if (change.kind() == Kind.ENDED) {
            meters.announced();
        }
        session.pacedOutput()
                .send(presence.withTo(isLive && change.kind() != Kind.ENDED ? recipient.bareJid() : recipient));
    }

    @Override
    public void requestMissing(BareJid account, ClientSession recipient) {
        for (Binding binding : directory.bindings(account.toString())) {
            if (SessionAvailabilityCodec.isAvailable(binding) && !isCached(account, binding)) {
                request(account.withResource(binding.resource()), binding);
            }
        }
        if (isRepairing() && awaitingRepair.add(recipient)) {
            recipient.set(INCOMPLETE, true);
        }
    }

    private boolean isRepairing() {
        return !requested.isEmpty() || !unverified.isEmpty();
    }

    @Override
    public boolean isCached(Binding session) {
        return Jid.parse(session.account()) instanceof BareJid account && isCached(account, session);
    }

    private boolean isCached(BareJid account, Binding binding) {
        for (PresenceChange each : cache.of(account)) {
            if (each.isAvailable() && each.session().equals(binding.session())) {
                return true;
            }
        }
        return false;
    }

    private void request(FullJid jid, Binding binding) {
        if (requested.putIfAbsent(binding.session(), jid) == null) {
            sendRequest(binding);
        }
    }

    private void sendRequest(Binding binding) {
        if (binding.node().equals(cluster.self())) {
            repeat(cluster.self(), binding.session());
        } else if (!binding.waiting()) {
            link.send(binding.node(), new Frame.BroadcastRequest(binding.session()));
        }
    }

    private @Nullable Binding binding(FullJid jid) {
        return directory.binding(jid.bareJid().toString(), jid.resource());
    }

    // The following methods repair the cache, and remove what has expired.

    /** A node has missed the broadcasts of the time in which it was not serving. */
    private void onServingChanged(boolean serving) {
        if (serving) {
            cache.available().forEach(each -> unverified.add(each.jid()));
        }
    }

    /** Performs the periodic work. Called about once a second. */
    public void tick() {
        if (!cluster.serving()) {
            return;
        }
        boolean repeatsRequests;
        synchronized (lock) {
            cache.tick();
            repeatsRequests = ++ticks % REQUEST_INTERVAL_TICKS == 0;
            moves.values().removeIf(move -> ticks - move.tick > 2 * REPLAY_TICKS);
            withdrawn.values().removeIf(tick -> ticks - tick > PresenceCache.RETENTION_TICKS);
            expireDepartures();
        }
        if (!isRepairing()) {
            awaitingRepair.forEach(session -> session.runLater(() -> markComplete(session)));
        }
        if (repeatsRequests) {
            requested.forEach(this::repeatRequest);
        }
        for (String session : List.copyOf(unsent)) {
            unsent.remove(session);
            otherNodes().forEach(node -> repeat(node, session));
        }
        if (!unverified.isEmpty()) {
            List<FullJid> addresses = List.copyOf(unverified);
            cluster.tables().barrier().thenRunAsync(() -> addresses.forEach(this::verify), link.loop());
        }
    }

    private void markComplete(ClientSession session) {
        if (!isRepairing() && awaitingRepair.remove(session)) {
            session.set(INCOMPLETE, false);
        }
    }

    private void expireDepartures() {
        boolean isFull = cache.isFull();
        long due = isFull ? cache.sequence() : cache.sequenceBefore(MAX_DEPARTURE_DELAY_TICKS);
        List<PresenceChange> overdue = cache.departures(flushedDepartures, due);
        flushedDepartures = Math.max(flushedDepartures, due);
        if (!overdue.isEmpty()) {
            incompleteUntil = isFull ? ticks + 2 * REPLAY_TICKS : incompleteUntil;
            watchers.values().stream()
                    .flatMap(List::stream)
                    .filter(PresenceWatcher::isBehind)
                    .forEach(watcher -> watcher.session().runLater(() -> watcher.flushDepartures(overdue)));
        }
        cache.forgetDepartures(isFull ? due : cache.sequenceBefore(PresenceCache.RETENTION_TICKS));
    }

    private void repeatRequest(String session, FullJid jid) {
        Binding binding = binding(jid);
        if (binding == null || !binding.session().equals(session)) {
            requested.remove(session);
        } else {
            sendRequest(binding);
        }
    }

    /** Compares an entry with the directory, which has caught up with the log, and asks its session to confirm it. */
    private void verify(FullJid jid) {
        if (!unverified.remove(jid)) {
            return;
        }
        PresenceChange known = cache.of(jid);
        Binding binding = binding(jid);
        if (known != null && (binding == null || !binding.session().equals(known.session()))) {
            end(jid, known.session(), false);
        }
        if (binding != null) {
            request(jid, binding);
        }
    }

    @Override
    public void close() {
        registrations.forEach(ListenerRegistration::close);
    }
}

package org.trestle.xmpp.route.presence;

import io.netty.util.concurrent.EventExecutor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.PresenceTracker;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.route.delivery.SessionPresenceTracker;
import org.trestle.xmpp.route.presence.PresenceChange.Kind;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.ContactChange;
import org.trestle.xmpp.session.PresenceBroadcasts;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Sends a session's broadcast presence once to every node. Each node records it in its {@link PresenceCache}, passes it to the
 * subscribers that it serves, and answers their probes from the cache. The removal of a session from the directory is its
 * unavailable presence, because its own node may have failed. Thread-safe.
 *
 * <p>Every node caches each departure that anybody may need, whether or not it had that session's presence. A session that
 * moves here gets the changes of the time before its move again.
 *
 * <p>This path does not probe after a failure, because that would cost two stanzas for each pair of contacts. The session's next node repeats
 * the last 30 s, or everything if the client was behind.
 */
public final class PresenceBroadcaster
        implements PresenceBroadcasts,
                SessionPresenceTracker.Broadcasts,
                ClusterSessionDirectory.Listener,
                AutoCloseable {
    /** A node may have stopped to deliver and replicate presence this long before its sessions are suspended or moved. */
    private static final int REPLAY_TICKS = 30;

    /** A departure waits this long for a slow client. Other nodes keep it longer, in case that client's node fails. */
    private static final int MAX_DEPARTURE_DELAY_TICKS = 30;

    /** Two nodes may count this many ticks more or less in the same time, if one of them stops serving. */
    private static final int TICK_MARGIN = 10;

    /** @param replayAfter the sequence number after which the session may lack changes */
    private record Move(long replayAfter, long tick) {}

    private final Cluster cluster;
    private final ClusterSessionDirectory directory;
    private final RoutingFrameSender link;
    private final PresenceRules subscriptions;
    private final PresenceTracker tracker;
    private final PresenceAudience audience;
    private final PresenceCache cache;
    private final BroadcastSender sender;
    private final PresenceFanOut watchers;
    private final PresenceCacheRepairer repairer;
    private final CachedPresenceWriter writer;
    private final EarlierChangesQuery earlierChanges;
    private final List<ListenerRegistration> registrations;

    /** Guards the changes of the cache, the watchers and the following fields. A watcher thus gets each change at its start or later. */
    private final Object lock = new Object();

    private final Map<String, Move> moves = new HashMap<>();

    private final RemotePresenceRepeater remote;

    private long flushedDepartures;

    /** Until this tick, a session that moves here may lack departures that the full cache has forgotten. */
    private long incompleteUntil;

    private long ticks;

    /** @param blocks whether the account of the first address blocks the second address */
    public PresenceBroadcaster(
            RouterDependencies dependencies,
            RoutingFrameSender link,
            PresenceRules subscriptions,
            BiPredicate<Jid, Jid> blocks,
            PresenceTracker tracker,
            RouteMeters meters,
            StanzaRouter router) {
        this.cluster = dependencies.cluster();
        this.directory = cluster.directory();
        this.link = link;
        this.subscriptions = subscriptions;
        this.tracker = tracker;
        this.audience = new PresenceAudience(subscriptions, directory);
        this.cache = new PresenceCache(tracker.budget());
        this.sender = new BroadcastSender(dependencies, link, this::receive);
        this.watchers = new PresenceFanOut(cache, dependencies.delivery().fromLog());
        this.repairer = new PresenceCacheRepairer(cluster, cache, sender, (jid, session) -> end(jid, session, false));
        this.writer = new CachedPresenceWriter(
                cluster,
                cache,
                this::sequence,
                watchers,
                repairer,
                audience,
                blocks,
                tracker.sessions(),
                meters,
                router);
        this.remote = new RemotePresenceRepeater(dependencies, cache, watchers, audience, blocks, router);
        this.earlierChanges = new EarlierChangesQuery(cluster, dependencies.timers(), this::recentChanges);
        this.registrations = List.of(directory.listen(this), cluster.onServing(repairer::onServingChanged));
    }

    @Override
    public boolean isComponent(Jid address) {
        return tracker.components().isComponentAddress(address);
    }

    // The following methods send the presence of this node's sessions.

    @Override
    public void broadcast(ClientSession session, Presence presence) {
        List<BareJid> subscribers = audience.subscribers(session.address().bareJid());
        if (audience.isVisible(session.address(), subscribers) || BroadcastSender.mayBeCached(session)) {
            Frame.Broadcast broadcast = new Frame.Broadcast(session.id(), false, presence);
            sender.send(session, broadcast);
            accept(session.address(), broadcast, subscribers);
            repairer.checkOrigin(session.address(), session.id(), cluster.self());
        }
    }

    /** Sends the current presence of a local session to one node. */
    public void repeat(NodeId node, String sessionId) {
        sender.repeat(node, sessionId);
    }

    @Override
    public void expectProbe(ClientSession session, Jid subscriber) {
        tracker.refresher().onNewSubscriber(session, subscriber);
    }

    @Override
    public void onProbeAnswered(ClientSession session, Jid prober) {
        tracker.refresher().onProbeAnswered(session, prober);
    }

    /** See {@link RemotePresenceRepeater}. */
    public void repeatTo(String remoteDomain) {
        synchronized (lock) {
            remote.request(remoteDomain);
        }
    }

    // The following methods record the changes of presence, and pass them to the watchers.

    /** Handles the broadcast of a session on any node. */
    public void receive(NodeId node, Frame.Broadcast broadcast) {
        FullJid jid = (FullJid) Objects.requireNonNull(broadcast.presence().from());
        accept(jid, broadcast, audience.subscribers(jid.bareJid()));
        repairer.checkOrigin(jid, broadcast.session(), node);
    }

    private void accept(FullJid jid, Frame.Broadcast broadcast, List<BareJid> subscribers) {
        repairer.cancelRequest(broadcast.session());
        Presence presence = broadcast.presence();
        Kind kind = presence.type() == Presence.Type.AVAILABLE ? Kind.AVAILABLE : Kind.UNAVAILABLE;
        Runnable ownDeliveries;
        synchronized (lock) {
            PresenceChange known = cache.of(jid);
            boolean isSameSession = known != null && known.session().equals(broadcast.session());
            boolean isKnown = kind == Kind.AVAILABLE
                    ? known != null && isSameSession && presence.equals(known.presence())
                    : known == null || !known.isAvailable();
            if ((known != null && isSameSession && known.kind() == Kind.ENDED) || (broadcast.isRepeated() && isKnown)) {
                return;
            }
            ownDeliveries = watchers.distribute(
                    cache.record(jid, broadcast.session(), kind, presence, currentLoop()), subscribers);
        }
        ownDeliveries.run();
    }

    @Override
    public void updated(Binding before, Binding after) {
        if (SessionAvailabilityCodec.isAvailable(before) && !SessionAvailabilityCodec.isAvailable(after)) {
            withdraw(BareJid.of(after.account()).withResource(after.resource()), after.session());
        }
    }

    /** Records that a session which this node has not cached is no longer available. Its own broadcast may never come here. */
    private void withdraw(FullJid jid, String session) {
        List<BareJid> subscribers = audience.subscribers(jid.bareJid());
        boolean mayBeShown = audience.mayBeShown(jid, subscribers);
        Runnable ownDeliveries;
        synchronized (lock) {
            PresenceChange known = cache.of(jid);
            boolean getsBroadcasts = known != null
                    && (known.isAvailable()
                            || (known.footprint() > 0 && known.session().equals(session)));
            if (getsBroadcasts || !(mayBeShown || isYoung())) {
                return;
            }
            ownDeliveries =
                    watchers.distribute(cache.record(jid, session, Kind.UNAVAILABLE, null, currentLoop()), subscribers);
        }
        ownDeliveries.run();
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        repairer.cancelRequest(binding.session());
        synchronized (lock) {
            moves.remove(binding.session());
        }
        if (Jid.parse(binding.account() + '/' + binding.resource()) instanceof FullJid jid) {
            end(jid, binding.session(), SessionAvailabilityCodec.isAvailable(binding));
        }
    }

    /** @param wasAvailable whether subscribers may have seen the session although this node has not */
    private void end(FullJid jid, String session, boolean wasAvailable) {
        if (!wasAvailable && cache.of(jid) == null) {
            return;
        }
        List<BareJid> subscribers = audience.subscribers(jid.bareJid());
        boolean mayBeShown = audience.mayBeShown(jid, subscribers);
        Runnable ownDeliveries;
        synchronized (lock) {
            PresenceChange known = cache.of(jid);
            boolean hasEnded = (known != null && known.isAvailable())
                    ? known.session().equals(session)
                    : (wasAvailable && (mayBeShown || isYoung()));
            if (!hasEnded) {
                return;
            }
            ownDeliveries =
                    watchers.distribute(cache.record(jid, session, Kind.ENDED, null, currentLoop()), subscribers);
        }
        ownDeliveries.run();
    }

    private @Nullable EventExecutor currentLoop() {
        EventExecutor loop = link.loop();
        return loop.inEventLoop() ? loop : null;
    }

    @Override
    public boolean announcesEndOf(Binding sender, ClientSession recipient) {
        return SessionAvailabilityCodec.isAvailable(sender)
                && watchers.of(recipient) != null
                && Jid.parse(sender.account()) instanceof BareJid account
                && audience.isSubscriber(account, recipient.address().bareJid());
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
        session.runLater(() -> repairAfterMove(session));
    }

    private void repairAfterMove(ClientSession session) {
        if (session.isClosed() || session.isSuperseded()) {
            return;
        }
        Presence current = session.presence();
        if (current != null && audience.hasOtherResource(session.address())) {
            // That resource may have asked in vain, and would otherwise wait for its next request.
            cluster.members().servers().forEach(node -> sender.repeat(node.id(), session.id()));
        }
        for (Jid subscriber : subscriptions.otherSubscribers(session.address().bareJid())) {
            // A component that has lost the same node may have probed in vain.
            if (current != null && subscriber.local() == null && isComponent(subscriber)) {
                session.context().router().refreshPresence(session.address(), subscriber);
            }
        }
        int knownTicks;
        synchronized (lock) {
            remote.onMovedHere(session);
            if (!isYoung()) {
                return;
            }
            knownTicks = (int) Math.max(0, ticks - TICK_MARGIN);
        }
        earlierChanges.ask(session, knownTicks, changes -> writer.catchUp(session, changes));
    }

    /** Returns whether a session that moves here may have missed changes from before this node's start. Needs the lock. */
    private boolean isYoung() {
        return ticks < 2 * REPLAY_TICKS;
    }

    private List<ContactChange> recentChanges(BareJid account, int omittedTicks) {
        long upTo;
        synchronized (lock) {
            upTo = omittedTicks == 0 ? cache.sequence() : cache.sequenceBefore(omittedTicks);
        }
        return writer.recentChanges(account, upTo);
    }

    private void startWatcher(ClientSession session, boolean hasMoved) {
        if (session.isClosed()) {
            return;
        }
        PresenceWatcher watcher = new PresenceWatcher(session, cache, writer);
        long now;
        boolean lacksDepartures;
        Move move;
        synchronized (lock) {
            lacksDepartures = hasMoved && ticks < incompleteUntil;
            watchers.add(watcher);
            now = cache.sequence();
            move = moves.get(session.id());
        }
        boolean isIncomplete = repairer.onWatch(session);
        if (lacksDepartures) {
            watcher.startOver(now);
        } else {
            long after = !hasMoved || move == null || isIncomplete || session.get(PresenceWatcher.BEHIND)
                    ? 0
                    : move.replayAfter;
            watcher.start(after, hasMoved ? after : now, now);
        }
    }

    @Override
    public void unwatch(ClientSession session) {
        PresenceWatcher watcher = watchers.of(session);
        if (watcher != null) {
            watcher.stop();
            repairer.onUnwatch(session);
            synchronized (lock) {
                watchers.remove(watcher);
            }
        }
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
        writer.contactAdded(session, contact);
    }

    @Override
    public void contactRemoved(ClientSession session, BareJid contact) {
        writer.contactRemoved(session, contact);
    }

    @Override
    public void blockListChanged(ClientSession session, Predicate<Jid> isAffected) {
        writer.blockListChanged(session, isAffected);
    }

    @Override
    public boolean supersedes(FullJid from, Presence copy, ClientSession recipient) {
        BareJid account = recipient.address().bareJid();
        boolean isAvailable = copy.type() == Presence.Type.AVAILABLE;
        boolean isWatching = watchers.of(recipient) != null;
        if (!from.bareJid().equals(account)) {
            return false;
        }
        if (!isAvailable || !isWatching) {
            return true;
        }
        PresenceChange cached = cache.of(from);
        if (cached == null || !cached.isAvailable()) {
            repairer.confirm(from);
            return true;
        }
        // The answer to a probe passes.
        return cached.presence() != null && !copy.withTo(null).equals(cached.presence());
    }

    @Override
    public void correct(FullJid contact, Presence routed, ClientSession recipient) {
        writer.correct(contact, routed, recipient);
    }

    private long sequence() {
        synchronized (lock) {
            return cache.sequence();
        }
    }

    @Override
    public boolean isCached(Binding session) {
        return Jid.parse(session.account()) instanceof BareJid account && repairer.isCached(account, session);
    }

    /** Performs the periodic work. Called about once a second. */
    public void tick() {
        if (!cluster.serving()) {
            return;
        }
        synchronized (lock) {
            cache.tick();
            ticks++;
            moves.values().removeIf(move -> ticks - move.tick > 2 * REPLAY_TICKS);
            remote.tick(task -> link.loop().execute(task));
            expireDepartures();
        }
        repairer.tick();
    }

    private void expireDepartures() {
        boolean isFull = cache.isFull();
        long due = isFull ? cache.sequence() : cache.sequenceBefore(MAX_DEPARTURE_DELAY_TICKS);
        List<PresenceChange> overdue = cache.departures(flushedDepartures, due);
        flushedDepartures = Math.max(flushedDepartures, due);
        if (!overdue.isEmpty()) {
            incompleteUntil = isFull ? ticks + 2 * REPLAY_TICKS : incompleteUntil;
            watchers.all()
                    .filter(PresenceWatcher::isBehind)
                    .forEach(watcher -> watcher.session().runLater(() -> watcher.flushDepartures(overdue)));
        }
        cache.forgetDepartures(isFull ? due : cache.sequenceBefore(PresenceCache.RETENTION_TICKS));
    }

    @Override
    public void close() {
        registrations.forEach(ListenerRegistration::close);
    }
}

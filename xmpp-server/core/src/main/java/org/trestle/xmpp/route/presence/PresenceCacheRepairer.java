package org.trestle.xmpp.route.presence;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/** Asks a session to repeat its presence if this node's cache lacks it, or may have missed a change. Thread-safe. */
final class PresenceCacheRepairer {
    /** Whether the session has got presence from a cache that was being repaired. Its next node then sends everything. */
    private static final SessionAttribute<Boolean> INCOMPLETE = SessionAttribute.flag("presence-incomplete");

    private static final int REQUEST_INTERVAL_TICKS = 3;

    private final Cluster cluster;
    private final ClusterSessionDirectory directory;
    private final PresenceCache cache;
    private final BroadcastSender sender;
    private final BiConsumer<FullJid, String> onEnded;

    /** The sessions whose presence this node awaits. */
    private final Map<String, FullJid> requested = new ConcurrentHashMap<>();

    /** The addresses whose presence has come from a session or a node that the directory did not list for them. */
    private final Set<FullJid> unverified = ConcurrentHashMap.newKeySet();

    /** The local sessions that are {@link #INCOMPLETE}. */
    private final Set<ClientSession> awaitingRepair = ConcurrentHashMap.newKeySet();

    /** Only {@link #tick} uses this count. */
    private long ticks;

    /** @param onEnded receives the address and the ID of a cached session that has left the directory */
    PresenceCacheRepairer(
            Cluster cluster, PresenceCache cache, BroadcastSender sender, BiConsumer<FullJid, String> onEnded) {
        this.cluster = cluster;
        this.directory = cluster.directory();
        this.cache = cache;
        this.sender = sender;
        this.onEnded = onEnded;
    }

    /** Has a broadcast confirmed unless the directory lists its session on the node that has sent it. */
    void checkOrigin(FullJid jid, String session, NodeId node) {
        Binding binding = binding(jid);
        if (binding == null
                || !binding.session().equals(session)
                || !binding.node().equals(node)) {
            unverified.add(jid);
        }
    }

    /** Asks the session of an address for its presence, once this node has caught up with the log. */
    void confirm(FullJid jid) {
        unverified.add(jid);
    }

    void cancelRequest(String session) {
        requested.remove(session);
    }

    /** Returns whether the session has presence from an incomplete cache. */
    boolean onWatch(ClientSession session) {
        boolean isIncomplete = session.get(INCOMPLETE);
        if (isIncomplete) {
            awaitingRepair.add(session);
        }
        return isIncomplete;
    }

    void onUnwatch(ClientSession session) {
        if (awaitingRepair.remove(session) && !session.isClosed()) {
            session.set(INCOMPLETE, false);
        }
    }

    void requestMissing(BareJid account, ClientSession recipient) {
        for (Binding binding : directory.bindings(account.toString())) {
            if (SessionAvailabilityCodec.isAvailable(binding)
                    && !binding.session().equals(recipient.id())
                    && !isCached(account, binding)) {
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

    boolean isCached(BareJid account, Binding binding) {
        for (PresenceChange each : cache.of(account)) {
            if (each.isAvailable() && each.session().equals(binding.session())) {
                return true;
            }
        }
        return false;
    }

    private void request(FullJid jid, Binding binding) {
        if (requested.putIfAbsent(binding.session(), jid) == null) {
            sender.request(binding);
        }
    }

    private @Nullable Binding binding(FullJid jid) {
        return directory.binding(jid.bareJid().toString(), jid.resource());
    }

    /** A node has missed the broadcasts of the time in which it was not serving. */
    void onServingChanged(boolean serving) {
        if (serving) {
            cache.available().forEach(each -> unverified.add(each.jid()));
        }
    }

    /** Called about once a second while this node serves. */
    void tick() {
        if (!isRepairing()) {
            awaitingRepair.forEach(session -> session.runLater(() -> markComplete(session)));
        }
        if (++ticks % REQUEST_INTERVAL_TICKS == 0) {
            requested.forEach(this::repeatRequest);
        }
        sender.repeatUnsent();
        if (!unverified.isEmpty()) {
            List<FullJid> addresses = List.copyOf(unverified);
            cluster.tables()
                    .barrier()
                    .thenRunAsync(
                            () -> addresses.forEach(this::verify), cluster.bus().loop());
        }
    }

    private void markComplete(ClientSession session) {
        if (!isRepairing() && awaitingRepair.remove(session)) {
            session.set(INCOMPLETE, false);
        }
    }

    private void repeatRequest(String session, FullJid jid) {
        Binding binding = binding(jid);
        if (binding == null || !binding.session().equals(session)) {
            requested.remove(session);
        } else {
            sender.request(binding);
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
            onEnded.accept(jid, known.session());
        }
        if (binding != null) {
            request(jid, binding);
        }
    }
}

package org.trestle.xmpp.route.delivery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.BridgeInstances;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;

/**
 * Finds the end of a session or a component in the directory and the leases, because the sender's own node may have failed. The trackers then
 * send unavailable presence on its behalf (RFC 6121 4.5.4). Thread-safe.
 */
public final class SenderEndListener implements ClusterSessionDirectory.Listener {
    private final DeliveredPresenceIndex index;
    private final PresenceSenders senders;
    private final SessionPresenceTracker sessions;
    private final ComponentPresenceTracker components;
    private final ComponentDepartureAnnouncer announcer;
    private final UnlistedPresence unlisted;

    SenderEndListener(
            DeliveredPresenceIndex index,
            PresenceSenders senders,
            SessionPresenceTracker sessions,
            ComponentPresenceTracker components,
            ComponentDepartureAnnouncer announcer,
            UnlistedPresence unlisted) {
        this.index = index;
        this.senders = senders;
        this.sessions = sessions;
        this.components = components;
        this.announcer = announcer;
        this.unlisted = unlisted;
    }

    @Override
    public void nodeLost(NodeId node) {
        unlisted.nodeLost(node);
    }

    @Override
    public void updated(Binding before, Binding after) {
        announcer.updated(before, after);
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        Jid from = Jid.parse(binding.account() + '/' + binding.resource());
        if (from != null) {
            PresenceSenderIdentity sender = new PresenceSenderIdentity(from, binding.session());
            components.onSessionEnded(sender, binding);
            announceEnd(sender, false, binding);
            announceEnd(new PresenceSenderIdentity(from, ""), false, binding);
        }
    }

    @Override
    public void attached(ComponentConnectionEntry connection) {
        announcer.connectionChanged(connection.domain());
        if (senders.awaited().onConnected(connection)) {
            onComponentEnded(connection.domain());
        }
        components.shareWith(connection);
        senders.node().timers().after(Duration.ZERO, sessions.calls()::reconcile);
    }

    /** Event loops read the directory without a lock, and must find either the last connection or its grace period. */
    @Override
    public void detaching(ComponentConnectionEntry connection, ClusterSessionDirectory.Cause cause) {
        String domain = connection.domain();
        boolean isLast =
                senders.node().cluster().directory().attachments(domain).size() == 1;
        if (isLast && !senders.isLeased(domain) && getsGracePeriod(connection, cause)) {
            senders.awaited().beginGracePeriod(domain, connection);
        }
    }

    @Override
    public void detached(ComponentConnectionEntry connection, ClusterSessionDirectory.Cause cause) {
        components.onDetached(connection, cause);
        String domain = connection.domain();
        if (senders.isConnectedOrLeased(domain)) {
            return;
        }
        if (!(getsGracePeriod(connection, cause) && senders.awaited().beginGracePeriod(domain, connection))) {
            onComponentEnded(domain);
        }
    }

    private boolean getsGracePeriod(ComponentConnectionEntry connection, ClusterSessionDirectory.Cause cause) {
        String session = ConnectorSessions.sessionOf(connection.domain(), connection.connection());
        ConnectorLeases leases = senders.node().delivery().leases();
        return !leases.of(connection.domain(), session).wasHeldBy(session)
                && cause != ClusterSessionDirectory.Cause.CLOSED;
    }

    /** Awaits the components whose last connection was ended before this listener existed, perhaps with this node's previous process. */
    public void awaitDisconnectedComponents() {
        senders.node().cluster().directory().disconnectedComponents().forEach((domain, cause) -> {
            senders.awaited().expectReconnect(domain);
            if (cause == ClusterSessionDirectory.Cause.CLOSED) {
                senders.awaited().onEnded(domain);
            }
        });
    }

    /** Withdraws the presence of a component that has lost its lease, unless the end of its last connection will do that. */
    public void onLeaseEnded(String address) {
        String domain = LeaseAddress.jidOf(address);
        if (ConnectorLeases.isComponent(address)
                && senders.node().cluster().directory().active(domain) == null
                && !(LeaseAddress.isInPool(address) && senders.isConnectedOrLeased(domain))) {
            onComponentEnded(domain);
        }
    }

    /** Called about once a second while this node serves. */
    void tick() {
        senders.awaited().tick().stream()
                .filter(domain -> !senders.isConnectedOrLeased(domain))
                .forEach(this::onComponentEnded);
    }

    private void onComponentEnded(String domain) {
        senders.awaited().onEnded(domain);
        components.onComponentEnded(domain);
        BridgeHandover handover = senders.node().handover();
        withdrawPresence(
                domain,
                (address, instance) -> !BridgeInstances.isInstance(instance) || !handover.isValid(address, instance));
    }

    /** Sends the departures for the presence from the matching addresses and instances of a component. */
    public void withdrawPresence(String domain, BiPredicate<Jid, String> isWithdrawn) {
        for (PresenceSenderIdentity from : new ArrayList<>(index.senders())) {
            if (from.jid().domain().equals(domain) && isWithdrawn.test(from.jid(), from.session())) {
                announceEnd(from, false, null);
            }
        }
    }

    /**
     * @param isLate whether the presence has arrived after its sender had ended
     * @param removed the sender's directory entry, if it has just been removed
     */
    void announceEnd(PresenceSenderIdentity from, boolean isLate, @Nullable Binding removed) {
        for (Watcher watcher : index.watchersOf(from)) {
            if (watcher.isComponent()) {
                components.announceEnd(from, watcher, isLate);
            } else {
                sessions.announceEnd(from, watcher, removed);
            }
        }
    }
}

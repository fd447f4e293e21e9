package org.trestle.xmpp.route.delivery;

import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.Frame.PresenceSeen.Kind;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Tracks the presence that components have received. The {@link ComponentDepartureAnnouncer} derives most of it from the directory, and
 * {@link UnlistedPresence} adds what the directory lacks. The index covers the rest: late presence, and that from nodes of an earlier
 * release. All nodes with a connection of the recipient have those entries. Thread-safe.
 */
public final class ComponentPresenceTracker {
    private final Cluster cluster;
    private final DeliveredPresenceIndex index;
    private final PresenceSenders senders;
    private final PresenceRecorder recorder;
    private final RoutingFrameSender link;
    private final ComponentDepartures departures;
    private final ComponentDepartureAnnouncer announcer;
    private final UnlistedPresence unlisted;
    private final PresenceRefreshScheduler refresher;

    ComponentPresenceTracker(
            DeliveredPresenceIndex index,
            PresenceSenders senders,
            PresenceRecorder recorder,
            RoutingFrameSender link,
            ComponentDepartures departures,
            ComponentDepartureAnnouncer announcer,
            UnlistedPresence unlisted,
            PresenceRefreshScheduler refresher) {
        this.cluster = senders.node().cluster();
        this.index = index;
        this.senders = senders;
        this.recorder = recorder;
        this.link = link;
        this.departures = departures;
        this.announcer = announcer;
        this.unlisted = unlisted;
        this.refresher = refresher;
    }

    /** Returns whether an address belongs to a component, which need not be connected. */
    public boolean isComponentAddress(Jid address) {
        return senders.isComponent().test(address);
    }

    /** Records a stanza for a component on its sender's event loop. Returns false if it is presence whose end could not be announced. */
    public boolean admits(Envelope envelope) {
        Jid from = envelope.stanza().from();
        if (from == null
                || envelope.sequence().isOfDepartures()
                || !(envelope.stanza() instanceof Presence presence && presence.isAvailability())) {
            return true;
        }
        Jid to = envelope.recipient();
        if (presence.type() == Presence.Type.UNAVAILABLE) {
            return unlisted.onSent(from, to, false);
        }
        boolean isUnlisted = envelope.source() instanceof ClientSession session
                ? (from.equals(session.address())
                        && session.presenceState().isUnlisted(to)
                        && senders.exists(senders.of(envelope)))
                : (envelope.source() instanceof Endpoint
                        && isComponentAddress(from)
                        && !from.domain().equals(to.domain()));
        return !isUnlisted || unlisted.onSent(from, to, true);
    }

    /** Returns whether this node knows the sender of a departure as available, or cannot tell yet. */
    boolean withholds(Envelope departure) {
        Jid from = Objects.requireNonNull(departure.stanza().from());
        return announcer.defersAfterPause(departure)
                || isAvailableAgain(from, departure.recipient())
                || unlisted.contains(from, departure.recipient());
    }

    /** Returns whether the recipient has, or is about to get, the presence of the session that has an address now. */
    boolean isAvailableAgain(Jid from, Jid to) {
        Binding now = senders.binding(from);
        return recorder.hasPresenceOfSuccessor(from, Watcher.ofComponent(to))
                || (now != null && (announcer.isAvailableTo(now, to) || hasJoinedUnderOtherNickname(now, from, to)));
    }

    /**
     * A node that is behind the log still repeats the departure of the former nickname, which would remove the new occupant. If this node
     * has kept the session's departure, that is later than the join, as after a change of the nickname.
     */
    private boolean hasJoinedUnderOtherNickname(Binding now, Jid from, Jid to) {
        PresenceSenderIdentity session = new PresenceSenderIdentity(from, now.session());
        return !departures.recipientsOf(session).contains(to)
                && Stream.concat(
                                SessionAvailabilityCodec.components(now).stream(),
                                index.watchersOf(session).stream().map(Watcher::to))
                        .anyMatch(other -> ComponentDepartures.isOtherNickname(other, to));
    }

    void onAvailable(Envelope envelope) {
        PresenceSenderIdentity from = senders.of(envelope);
        Jid to = envelope.recipient();
        if (departures.onAvailable(from, to) && !from.session().isEmpty() && !senders.exists(from)) {
            announcer.announce(from, to, true);
            refresher.onPredecessorEnded(from.jid(), to);
            return;
        }
        if (senders.sessionOf(from) != null) {
            departures.removeOtherNicknames(from.jid(), to); // The join may be ahead of this node's directory.
        }
        if (recorder.record(from, Watcher.ofComponent(to), envelope)) {
            shareWithOtherConnections(true, from, to);
        }
    }

    /** Forgets a sender whose unavailable presence has arrived, and returns whether it was tracked. */
    boolean untrack(PresenceSenderIdentity from, Jid to) {
        boolean wasTracked = index.remove(from, Watcher.ofComponent(to));
        if (wasTracked) {
            shareWithOtherConnections(false, from, to);
        }
        return wasTracked;
    }

    private void shareWithOtherConnections(boolean isAvailable, PresenceSenderIdentity from, Jid to) {
        for (ComponentConnectionEntry connection : cluster.directory().attachments(to.domain())) {
            if (!isHere(connection)) {
                link.seen(connection.node(), new Frame.PresenceSeen(Kind.DELIVERED, isAvailable, from, to));
            }
        }
    }

    private boolean isHere(ComponentConnectionEntry connection) {
        return connection.node().equals(cluster.self());
    }

    /**
     * Records presence that another node reports. This node's directory may not list its own connection of the component yet, so that is
     * not checked. An unneeded entry is removed when its sender ends.
     */
    public void seen(Frame.PresenceSeen seen) {
        if (seen.kind() == Kind.UNLISTED) {
            unlisted.apply(seen);
        } else if (seen.available()) {
            recorder.record(seen.from(), Watcher.ofComponent(seen.to()), null);
        } else {
            index.remove(seen.from(), Watcher.ofComponent(seen.to()));
        }
    }

    /** Sends the entries of a component to the node of its new connection, which needs them if that becomes the active one. */
    void shareWith(ComponentConnectionEntry added) {
        for (ComponentConnectionEntry other : cluster.directory().attachments(added.domain())) {
            Endpoint here = isHere(other) ? senders.node().endpoints().get(other.connection()) : null;
            if (here != null && !isHere(added)) {
                here.onLoop(() -> index.forEach(
                        here.audience(),
                        (from, to) -> link.seen(added.node(), new Frame.PresenceSeen(Kind.DELIVERED, true, from, to))));
                return;
            }
        }
    }

    void onDetached(ComponentConnectionEntry removed, ClusterSessionDirectory.Cause cause) {
        String domain = removed.domain();
        ComponentConnectionEntry next = cluster.directory().active(domain);
        // In a pool, each instance has a connection that receives.
        if (next != null
                && (next.index() < removed.index() || senders.node().pools().isPool(domain))) {
            announcer.connectionChanged(domain);
        }
        if (cause == ClusterSessionDirectory.Cause.NODE_LOST && next != null && isHere(next)) {
            announcer.repeat(domain);
        }
        if (cluster.directory().attachments(domain).stream().noneMatch(this::isHere)) {
            index.removeAudience(Endpoint.COMPONENT_AUDIENCE + domain);
        }
    }

    /** Announces a session's end to the recipients that have no entry in the index. */
    void onSessionEnded(PresenceSenderIdentity from, Binding removed) {
        Set<Jid> recipients = announcer.recipientsOf(removed);
        recipients.addAll(departures.recipientsOf(from)); // The session's own unavailable presence may have been lost.
        recipients.addAll(unlisted.removeAllOf(from.jid()));
        recipients.removeIf(to -> index.contains(from, Watcher.ofComponent(to)));
        recipients.forEach(to -> announcer.announce(from, to, false));
    }

    /** Announces the end of a component's unlisted presence. */
    void onComponentEnded(String domain) {
        unlisted.removeAllOfComponent(domain, (from, to) -> {
            index.remove(from, Watcher.ofComponent(to));
            announcer.announce(from, to, false);
        });
    }

    /** @param isLate whether the presence has arrived after its sender had ended */
    void announceEnd(PresenceSenderIdentity from, Watcher watcher, boolean isLate) {
        index.remove(from, watcher);
        if (senders.binding(from.jid()) == null) {
            unlisted.remove(from.jid(), watcher.to());
        }
        announcer.announce(from, watcher.to(), isLate);
        if (isLate || recorder.hasPresenceOfSuccessor(from.jid(), watcher)) {
            refresher.onPredecessorEnded(from.jid(), watcher.to());
        }
    }
}

package org.trestle.xmpp.route.delivery;

import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Sites;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.Outbox;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RouteOutcome;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.RebindOrderGuard;
import org.trestle.xmpp.session.SessionLifecycle;
import org.trestle.xmpp.session.UserSession;

/**
 * Passes archived messages from the thread that applies the Raft log to this node's sessions, and to the session
 * replicas that this node holds as a standby. As with direct delivery, a slow recipient pauses the sender, and a
 * message is bounced if the recipient's queue is full.
 */
public final class CommittedMessageDispatcher implements AutoCloseable {
    private final Cluster cluster;
    private final Endpoints endpoints;
    private final DeliveryServices delivery;
    private final Timers timers;
    private final RoutingFrameSender link;
    private final StanzaBouncer bounces;
    private final FailoverRouting failover;
    private final RouteMeters meters;
    private final ObjLongConsumer<UserSession> beforeDelivery;
    private final ArchivedMessageResendBuffer resendBuffer;

    /**
     * Creates the dispatcher.
     *
     * @param beforeDelivery runs on a session's event loop before each archived message is delivered, so that older
     *     offline messages can be sent first; it receives the log index of the message
     */
    public CommittedMessageDispatcher(
            RouterDependencies dependencies,
            RoutingFrameSender link,
            StanzaBouncer bounces,
            FailoverRouting failover,
            RouteMeters meters,
            ObjLongConsumer<UserSession> beforeDelivery) {
        this.cluster = dependencies.cluster();
        this.endpoints = dependencies.endpoints();
        this.delivery = dependencies.delivery();
        this.timers = dependencies.timers();
        this.link = link;
        this.bounces = bounces;
        this.failover = failover;
        this.meters = meters;
        this.beforeDelivery = beforeDelivery;
        this.resendBuffer = new ArchivedMessageResendBuffer(dependencies, failover, bounces);
    }

    /** Returns whether the session is on this node, or this node is its standby. */
    public boolean isServedHere(Binding session) {
        return session.node().equals(cluster.self())
                || endpoints.get(session.session()) != null
                || delivery.replicas().collectsMessages(session.session());
    }

    /**
     * Delivers a message to a session on this node, or adds it to the session's replica if this node is the standby.
     *
     * @param copy whether other sessions get the message too; it is then not rerouted if this session has ended
     */
    public void deliver(Binding to, Message message, long index, Priority sender, boolean copy) {
        if (endpoints.get(to.session()) instanceof ClientSession session) {
            enqueue(session, message, index, sender, copy);
            if (delivery.replicas().awaitsSnapshotAfterMove(to.session())) {
                delivery.replicas().appendFromLog(to.session(), message, index, 0, copy);
            }
        } else if (delivery.replicas().collectsMessages(to.session())) {
            delivery.replicas().appendFromLog(to.session(), message, index, 0, copy);
        } else if (!to.waiting() && to.node().equals(cluster.self()) && cluster.serving()) {
            // The directory still lists the session on this node, but it has ended, so reroute the message. A node that
            // is not serving must not do this, because it may be replaying old log entries.
            cluster.bus().loop().execute(() -> reroute(to.session(), message, index, copy));
        }
    }

    /**
     * Returns whether this node must {@linkplain #retainUntilApplied retain} a message. That is the task of the node that has
     * submitted it. If one failure can take both that node and the recipient's, it is the task of the latter's standby.
     * A message for several sessions is retained only if one failure can take them all.
     */
    public boolean isRetainedHere(List<Binding> receivers, @Nullable NodeId submitter, boolean isSubmittedHere) {
        Binding to = receivers.get(0);
        for (int i = 1; i < receivers.size(); i++) {
            if (!mayFailTogether(to.node(), receivers.get(i).node())) {
                return false;
            }
        }
        NodeId standby = submitter != null && !to.waiting() && mayFailTogether(submitter, to.node())
                ? cluster.standbys().standbyOf(to.node())
                : null;
        if (standby != null) {
            // A node that is not serving may be replaying old log entries.
            return standby.equals(cluster.self()) && cluster.serving();
        }
        return isSubmittedHere && (to.waiting() || !to.node().equals(cluster.self()));
    }

    private boolean mayFailTogether(NodeId one, NodeId other) {
        if (one.equals(other)) {
            return true;
        }
        Sites sites = cluster.sites();
        String site = sites.siteOf(one);
        return !site.isEmpty() && site.equals(sites.siteOf(other));
    }

    /** Retains a message, so that it can be rerouted if the recipient's node fails before it has delivered it. */
    public void retainUntilApplied(List<Binding> receivers, Message message, long index) {
        resendBuffer.add(receivers, message, index);
    }

    private void enqueue(ClientSession session, Message message, long index, Priority sender, boolean copy) {
        StanzaSource source = sourceOf(message, sender);
        RoutingCharge charge = session.congestion().reserve(message, source, sender);
        if (charge == null) {
            session.runLater(() -> bounces.bounce(message, StanzaBouncer.QUEUE_FULL));
            return;
        }
        session.runInLogOrder(() -> {
            session.congestion().unreserve(charge);
            write(session, message, index, source, sender, copy);
        });
    }

    private void write(
            ClientSession session,
            Message message,
            long index,
            @Nullable StanzaSource source,
            Priority sender,
            boolean copy) {
        beforeDelivery.accept(session, index);
        RebindOrderGuard guard = session.rebindGuard();
        if (guard != null) {
            guard.deliveredFromLog(message);
        }
        Outbox.Delivery result =
                session.outbox().deliverFromLog(message, new LogPosition(index, 0), source, copy, sender);
        if (result == Outbox.Delivery.ACCEPTED) {
            meters.count(RouteOutcome.DELIVERED);
        } else if (result != Outbox.Delivery.CLOSED) {
            bounces.bounce(message, StanzaBouncer.QUEUE_FULL);
        } else if (session.lifecycle().ownership() != SessionLifecycle.Ownership.MOVED) {
            // The session has ended, so reroute the message. A session that has moved to another node needs no
            // rerouting, because the state that moves with it includes the message.
            reroute(session.id(), message, index, copy);
        }
    }

    private void reroute(String session, Message message, long index, boolean copy) {
        if (copy) {
            meters.dropped(StanzaDropReason.COPY);
        } else {
            failover.rerouteUnacknowledged(message, false, timers.now(), index, session);
        }
    }

    /** Returns the session to pause if the recipient is slow, or null if the sender is not a session. */
    private @Nullable StanzaSource sourceOf(Message message, Priority priority) {
        if (!(message.from() instanceof FullJid from)) {
            return null;
        }
        Binding sender = cluster.directory().binding(from.bareJid().toString(), from.resource());
        if (sender == null) {
            return null;
        }
        return sender.node().equals(cluster.self())
                ? endpoints.get(sender.session())
                : new OtherNodeStanzaSource(link, sender.node(), from, "", priority);
    }

    @Override
    public void close() {
        resendBuffer.close();
    }
}

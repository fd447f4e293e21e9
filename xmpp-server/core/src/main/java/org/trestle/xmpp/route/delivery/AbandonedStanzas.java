package org.trestle.xmpp.route.delivery;

import com.google.common.collect.MapMaker;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Sites;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;

/**
 * Recognizes the stanzas that a failure has delayed on this node, and that it never acknowledged to a client whose
 * session has left since. Only that client may send them again. If it does not, this node's copy would arrive behind
 * the client's later stanzas. Thread-safe.
 */
public final class AbandonedStanzas {
    private final Cluster cluster;
    private final Function<Jid, List<Jid>> sendersOf;

    /** The returned stanzas, by identity, that their senders' acknowledgements still wait for while they are rerouted. */
    private final Set<Stanza> awaitedReturns =
            Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

    /** The log index at which this node was last declared lost, or has started. */
    private volatile long lostIndex;

    /** @param sendersOf returns the real addresses behind the {@code from} of a stanza, which may be an occupant JID */
    AbandonedStanzas(Cluster cluster, Function<Jid, List<Jid>> sendersOf) {
        this.cluster = cluster;
        this.sendersOf = sendersOf;
        onOwnLoss();
    }

    void onOwnLoss() {
        lostIndex = cluster.directory().appliedIndex();
    }

    /** A frame that was addressed to this node does not count, because it is the retry of an accepted stanza. */
    public boolean wasDelayedByOwnLoss(NodeBus.ReturnedFrame returned) {
        return returned.position() <= lostIndex && !returned.node().equals(cluster.self());
    }

    public boolean hasSenderLeft(Stanza stanza, String session) {
        Jid from = stanza.from();
        return from != null && departedSession(from, session) != null;
    }

    /** Tests a frame that the bus has returned. */
    boolean contains(Frame.RoutedStanza routed, NodeBus.ReturnedFrame returned) {
        Binding sender = departedSender(
                routed.recipient(),
                new Envelope(routed.stanza(), null, routed.hops(), routed.session(), routed.number()));
        return sender != null && wasDelayedByOwnLoss(returned) && delaysAcknowledgement(returned, sender.node());
    }

    /** Called before a returned stanza is sent again, because this node may be lost while the stanza is buffered. */
    void onResend(Frame.RoutedStanza routed, NodeBus.ReturnedFrame returned) {
        if (routed.hops() == 0
                && !returned.node().equals(cluster.self())
                && delaysAcknowledgement(returned, cluster.self())) {
            awaitedReturns.add(routed.stanza());
        }
    }

    private boolean delaysAcknowledgement(NodeBus.ReturnedFrame returned, NodeId sendersNode) {
        // Within a site, the sender's acknowledgement also waits until the frame's destination has replicated it.
        Sites sites = cluster.sites();
        String site = sites.siteOf(cluster.self());
        NodeId standby = cluster.standbys().standbyOf(cluster.self());
        return !returned.acknowledged()
                || (!site.isEmpty()
                        && site.equals(sites.siteOf(returned.node()))
                        && !site.equals(sites.siteOf(standby == null ? sendersNode : standby)));
    }

    /** Tests a stanza that was in the {@link FailoverBuffer} when this node was declared lost. */
    boolean contains(RecipientSelectionMode recipient, Envelope buffered) {
        return departedSender(recipient, buffered) != null;
    }

    /** An acknowledgement does not wait for a copy or a relayed stanza, so these are never abandoned. */
    private @Nullable Binding departedSender(RecipientSelectionMode recipient, Envelope envelope) {
        Jid from = envelope.stanza().from();
        if (from == null
                || (envelope.hops() > 0 && !awaitedReturns.contains(envelope.stanza()))
                || envelope.sequenceNumber() == 0
                || recipient == RecipientSelectionMode.EACH) {
            return null;
        }
        return departedSession(from, envelope.session());
    }

    private @Nullable Binding departedSession(Jid from, String session) {
        return sendersOf.apply(from).stream()
                .flatMap(sender -> cluster.directory().bindings(sender.bare().toString()).stream())
                .filter(each -> each.session().equals(session)
                        && (each.waiting() || !each.node().equals(cluster.self())))
                .findFirst()
                .orElse(null);
    }
}

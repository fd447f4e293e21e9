package org.trestle.xmpp.route.delivery;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.BridgeInstances;
import org.trestle.xmpp.handover.Muc;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.JoinedCalls;
import org.trestle.xmpp.session.PresenceSender;

/**
 * Tracks the routed presence that this node's sessions have received, unless its end follows from a subscription between local accounts.
 * The entries move with a session's replica. A method with a session runs on that session's event loop.
 */
public final class SessionPresenceTracker {
    /** The presence that sessions get because of their subscriptions. */
    public interface Broadcasts {
        /** Returns whether a session learns of a sender's end without an entry in the tracker. */
        boolean announcesEndOf(Binding sender, ClientSession recipient);

        /** Returns whether this node has the available presence of a session. */
        boolean isCached(Binding sender);

        /** Returns whether a session must not get the routed copy of a broadcast, because it follows the cache instead. */
        boolean supersedes(FullJid from, Presence copy, ClientSession recipient);

        /** Sends a session a contact's presence if it differs from the routed one. Runs on the session's event loop. */
        void correct(FullJid contact, Presence routed, ClientSession recipient);
    }

    private static final String BRIDGE_GONE = "the call was ended, because the bridge had gone";
    private static final String CALL_FORGOTTEN = "the call was ended, because the bridge had restarted without it";

    private final DeliveredPresenceIndex index;
    private final PresenceSenders senders;
    private final PresenceRecorder recorder;
    private final Endpoints endpoints;
    private final BridgeHandover handover;
    private final BiConsumer<Endpoint, Envelope> unavailableSender;
    private final CallReconciler calls;
    private @Nullable Broadcasts broadcasts;

    SessionPresenceTracker(
            DeliveredPresenceIndex index,
            PresenceSenders senders,
            PresenceRecorder recorder,
            StanzaRouter router,
            BiConsumer<Endpoint, Envelope> unavailableSender) {
        this.index = index;
        this.senders = senders;
        this.recorder = recorder;
        this.endpoints = senders.node().endpoints();
        this.handover = senders.node().handover();
        this.unavailableSender = unavailableSender;
        this.calls = new CallReconciler(senders.node(), router, this::removeFromCall);
    }

    CallReconciler calls() {
        return calls;
    }

    public void setBroadcasts(Broadcasts broadcasts) {
        this.broadcasts = broadcasts;
    }

    private Broadcasts broadcasts() {
        return Objects.requireNonNull(broadcasts);
    }

    /** A session tracks a bridge's presence by instance, so that a handover can tell which of it the successor has not renewed. */
    PresenceSenderIdentity senderOf(Envelope envelope) {
        Jid from = Objects.requireNonNull(envelope.stanza().from());
        if (senders.isAccount(from)) {
            return senders.of(envelope);
        }
        boolean isOwnDeparture = BridgeInstances.isInstance(envelope.session())
                || (envelope.session().isEmpty() && envelope.source() == null && envelope.hops() == 0);
        return new PresenceSenderIdentity(
                from,
                isOwnDeparture ? envelope.session() : handover.instances().sender(from, envelope.senderSession()));
    }

    /** Forgets the presence that other instances of a bridge have sent from an address, because a newer one replaces it. */
    void forgetOtherInstances(PresenceSenderIdentity from, ClientSession session) {
        if (!senders.isAccount(from.jid())) {
            List<String> known = handover.instances().known(from.jid());
            session.lifecycle()
                    .whenRestored(() -> known.stream()
                            .filter(each -> !each.equals(from.session()))
                            .forEach(each -> forget(new PresenceSenderIdentity(from.jid(), each), session)));
        }
    }

    boolean followsContact(ClientSession session, Jid contact) {
        Binding sender = senders.binding(contact);
        return sender != null && broadcasts().announcesEndOf(sender, session);
    }

    /** Returns whether a presence is the routed copy of a broadcast that the session gets from the cache instead. */
    boolean isSuperseded(FullJid from, Presence presence, Envelope envelope, ClientSession session) {
        if (!isCopyOfBroadcast(envelope, session) || from.equals(session.address())) {
            return false;
        }
        boolean mayEndEntry = presence.type() == Presence.Type.UNAVAILABLE
                && (session.isRestoring()
                        || !session.isOpen()
                        || index.contains(senderOf(envelope), Watcher.of(session)));
        return !mayEndEntry && broadcasts().supersedes(from, presence, session);
    }

    /** In a cluster, the presence that a session has directed at a recipient has a sequence number. */
    private static boolean isCopyOfBroadcast(Envelope envelope, ClientSession recipient) {
        return envelope.sequenceNumber() == 0
                && recipient.context().replication().supportsFailover();
    }

    void onAvailable(Envelope envelope, ClientSession session) {
        PresenceSenderIdentity from = senderOf(envelope);
        forgetOtherInstances(from, session);
        Binding sender = senders.sessionOf(from);
        boolean isDerived = sender != null
                && broadcasts().announcesEndOf(sender, session)
                && broadcasts().isCached(sender);
        if (!isDerived && track(from, session, envelope)) {
            replicate(true, from, session);
        }
    }

    private boolean track(PresenceSenderIdentity from, ClientSession session, @Nullable Envelope envelope) {
        boolean isTracked = recorder.record(from, Watcher.of(session), envelope);
        if (!isTracked && endpoints.get(session.audience()) instanceof ClientSession current) {
            current.runLater(() -> reportUntracked(from.jid(), current));
        }
        return isTracked;
    }

    /** Tells a session that it would not learn of a sender's end. A client shows the sender of a presence error as unavailable. */
    private void reportUntracked(Jid from, ClientSession session) {
        if (!followsContact(session, from)) {
            session.deliver(
                    Presence.of(
                            Presence.Type.ERROR, from, session.address(), PresenceTracker.TOO_MANY_SENDERS.element()),
                    null);
        }
    }

    /** Forgets a sender whose routed unavailable presence has arrived, and returns whether it was tracked. */
    boolean untrack(PresenceSenderIdentity from, ClientSession session) {
        replicate(false, from, session);
        return index.remove(from, Watcher.of(session));
    }

    /** Forgets a sender whose unavailable presence a session gets because of its subscription. */
    public void forget(PresenceSenderIdentity from, ClientSession session) {
        if (index.remove(from, Watcher.of(session))) {
            replicate(false, from, session);
        }
    }

    private static void replicate(boolean isAvailable, PresenceSenderIdentity from, ClientSession session) {
        session.management().replication().presenceReceived(isAvailable, from.jid(), from.session());
    }

    /** Follows a routed presence with the sender's current one if a later broadcast may have overtaken it. */
    void onDelivered(Presence routed, Envelope envelope, ClientSession session) {
        if (routed.from() instanceof FullJid from
                && !from.equals(session.address())
                && mayBeOvertaken(routed, envelope, session)) {
            session.lifecycle().whenRestored(() -> broadcasts().correct(from, routed, session));
        }
        calls.track(session);
        session.lifecycle().whenRestored(() -> handover.joins().onReceived(session, routed, envelope.senderSession()));
    }

    /** Presence that a live session has directed at the recipient stays in effect. */
    private boolean mayBeOvertaken(Presence routed, Envelope envelope, ClientSession session) {
        return switch (routed.type()) {
            case AVAILABLE -> isCopyOfBroadcast(envelope, session) && routed.to() instanceof BareJid;
            case UNAVAILABLE -> isCopyOfBroadcast(envelope, session) || !senders.exists(senders.of(envelope));
            default -> false;
        };
    }

    /**
     * Sends a session the unavailable presence of a sender that has ended. Thread-safe.
     *
     * @param removed the sender's directory entry if the cache learns of its removal too
     */
    void announceEnd(PresenceSenderIdentity from, Watcher watcher, @Nullable Binding removed) {
        if (endpoints.get(watcher.audience()) instanceof ClientSession session
                && (removed == null || !broadcasts().announcesEndOf(removed, session))) {
            // The entry stays until the delivery, so that a session that moves meanwhile takes it along.
            String reason = BridgeInstances.isInstance(from.session())
                    ? handover.reasonOfLoss(from.jid().domain())
                    : BRIDGE_GONE;
            Runnable send = () -> withdraw(from, session, reason);
            if (session.loop().inEventLoop()) {
                // The caller may be restoring the session, which has already drained its buffer but cannot send yet.
                session.lifecycle().whenRestored(send);
            } else {
                send.run();
            }
        } else {
            index.remove(from, watcher);
        }
    }

    /** A room's libraries recognize a departure only by its MUC element, and the user's own by the status 110. Thread-safe. */
    private void withdraw(PresenceSenderIdentity from, ClientSession session, String reason) {
        Jid address = from.jid();
        JoinedCalls joined = session.joinedCalls();
        JoinedCalls.Join join = joined == null ? null : joined.inRoomOf(address);
        Presence unavailable;
        if ((join != null && join.occupant().equals(address))
                || handover.joins().isConfirmedAs(session, address)) {
            unavailable = Muc.removal(address, session.address(), reason);
        } else if (join != null && address.resource() != null) {
            unavailable = Muc.departure(address, session.address());
        } else {
            unavailable = Presence.of(Presence.Type.UNAVAILABLE, address, session.address());
        }
        unavailableSender.accept(session, new Envelope(unavailable, null, 0, from.session(), 0));
    }

    /** Withdraws a call that its bridge has forgotten. The user's own presence comes last. */
    private void removeFromCall(ClientSession session, Jid occupant) {
        List<PresenceSenderIdentity> others = new ArrayList<>();
        index.forEach(session.audience(), (from, _) -> {
            if (from.jid().bare().equals(occupant.bare()) && !from.jid().equals(occupant)) {
                others.add(from);
            }
        });
        others.forEach(from -> withdraw(from, session, CALL_FORGOTTEN));
        withdraw(new PresenceSenderIdentity(occupant, ""), session, CALL_FORGOTTEN);
    }

    @Nullable
    PresenceSender trackedSenderOf(Presence presence, String sequenceId) {
        Jid from = presence.from();
        if (from == null || !presence.isAvailability() || senders.isRemote().test(from.domain())) {
            return null;
        }
        return new PresenceSender(
                from.toString(),
                senderOf(new Envelope(presence, null, 1, sequenceId, 0)).session());
    }

    Set<PresenceSender> presenceSenders(ClientSession session) {
        Set<PresenceSender> all = new HashSet<>();
        index.forEach(
                session.audience(),
                (from, to) -> all.add(new PresenceSender(from.jid().toString(), from.session())));
        return all;
    }

    /** Restores the tracking for a migrated session, and notifies it of the senders that have ended in the meantime. */
    void restorePresenceSenders(ClientSession session, Set<PresenceSender> known) {
        handover.joins().restore(session);
        calls.track(session);
        for (PresenceSender each : known) {
            Jid from = Jid.of(each.jid());
            // This node may have started during the grace period, and a snapshot of the log does not show that.
            if (each.session().isEmpty()
                    && senders.isComponent().test(from)
                    && !senders.isConnectedOrLeased(from.domain())) {
                senders.awaited().continueGracePeriod(from.domain());
            }
            track(new PresenceSenderIdentity(from, each.session()), session, null);
        }
    }

    public void onRemoved(ClientSession session) {
        index.removeAudience(session.audience());
        handover.joins().remove(session);
        calls.forget(session);
    }
}

package org.trestle.xmpp.pool;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.handover.AddressUse;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacement.State;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.route.bus.Envelope;

/**
 * Decides which instance of a pool gets a stanza, and which instance may speak for a call. Thread-safe.
 *
 * <ol>
 *   <li>An answer goes to the instance that has asked.
 *   <li>A stanza for a call with a {@link CallPlacement} goes to its owner. A stanza that begins a call creates the placement first.
 *   <li>Any other stanza goes to the home of its recipient; see {@link HomeAssigner}.
 * </ol>
 */
public final class PoolRouter {
    private static final StanzaError OTHER_SPELLING = StanzaError.of(
            StanzaError.Condition.JID_MALFORMED,
            "the bridge may take this address for another one that is in use; use that spelling, such as \"ss\" for a sharp s");

    private final Pools pools;
    private final HomeAssigner homes;
    private final OutlierDetector outliers;
    private final BridgeHandover handover;
    private final FormerOwnerFilter formerOwners;
    private final RefusalForwarder refusals;

    public PoolRouter(
            Pools pools, HomeAssigner homes, OutlierDetector outliers, BridgeHandover handover, Endpoints endpoints) {
        this.formerOwners = new FormerOwnerFilter(pools, endpoints);
        this.refusals = new RefusalForwarder(pools, handover.recorder(), outliers);
        this.pools = pools;
        this.homes = homes;
        this.outliers = outliers;
        this.handover = handover;
    }

    public boolean isPool(String domain) {
        return pools.isPool(domain);
    }

    /** Reports each call whose placement has changed, on the thread that applies the log. */
    public ListenerRegistration onPlacementChanged(Consumer<Jid> listener) {
        return pools.placements().onChanged((call, placement) -> listener.accept(call));
    }

    /**
     * Names the queue of a stanza. The stanzas of one queue keep their order, and never wait for those of another.
     *
     * @param subject the call or, for the bridge's domain, the sender
     * @param asker the session that gets an answer, unless it gets the subject's other stanzas too
     */
    public record QueueKey(String domain, Jid subject, String asker) {
        public static QueueKey ofCall(Jid call) {
            return new QueueKey(call.domain(), call, "");
        }
    }

    public QueueKey queueOf(Envelope envelope) {
        Jid to = envelope.recipient();
        Jid from = envelope.stanza().from();
        Jid subject = to.local() == null && from != null ? from.bare() : to.bare();
        String asker = askerOf(envelope);
        boolean isSeparate = asker != null && !asker.equals(sessionFor(to));
        return new QueueKey(to.domain(), subject, isSeparate ? Objects.requireNonNull(asker) : "");
    }

    /** Returns the session whose request a stanza answers, or whose stanza the server returns, if it is still in the pool. */
    private @Nullable String askerOf(Envelope envelope) {
        Stanza stanza = envelope.stanza();
        if (!RequestTags.mayBeTaggedAnswer(stanza) && !envelope.sequence().isOfRefusals()) {
            return null;
        }
        for (PoolInstance each : pools.instances(envelope.recipient().domain())) {
            if (RequestTags.isAnswerFor(stanza, each.session())
                    || envelope.sequence().equals(new SequenceId(each.session()).refusals())) {
                return each.session();
            }
        }
        return null;
    }

    /** Returns the connection that now receives the stanzas for an address, or null. */
    public @Nullable ComponentConnectionEntry connectionFor(Jid to) {
        String session = sessionFor(to);
        return session == null ? null : pools.connectionOf(session);
    }

    private @Nullable String sessionFor(Jid to) {
        CallPlacement placement = pools.placements().find(to);
        if (placement != null) {
            return placement.session();
        }
        PoolInstance instance = homes.instanceFor(to);
        return instance == null ? null : instance.session();
    }

    /**
     * Decides about the oldest stanza of a queue. It is asked again until the stanza has left that queue.
     *
     * @param wasSent whether an instance may have received the stanza already
     */
    public PoolDecision decide(Envelope envelope, boolean wasSent) {
        String asker = askerOf(envelope);
        if (asker != null) {
            return new PoolDecision.Send(asker);
        }
        if (isForEndedSession(envelope) || BridgeHandover.answersTermination(envelope.stanza())) {
            return new PoolDecision.Refuse(null);
        }
        Jid to = envelope.recipient();
        CallPlacement placement = pools.placements().find(to);
        AddressUse use = to.local() == null ? AddressUse.NONE : AddressUse.of(envelope.stanza());
        if (placement == null && use != AddressUse.NONE && isOtherSpellingOfAHome(to)) {
            return new PoolDecision.Refuse(OTHER_SPELLING);
        }
        boolean isResent = wasSent || envelope.mayBeResent();
        PoolDecision refusal = isResent ? null : homes.refuseBeyondBudget(envelope, use);
        if (refusal != null) {
            return refusal;
        }
        if (placement != null) {
            return decideByPlacement(placement, envelope.stanza(), use, isResent);
        }
        if (pools.leases().of(to.domain()).holder() != null) {
            return PoolDecision.WAIT; // The bridge has just become a pool, and its running calls are being placed.
        }
        PoolDecision assignment = use == AddressUse.NONE ? null : homes.assign(envelope, use);
        if (assignment != null) {
            return assignment;
        }
        PoolInstance instance = homes.instanceFor(to);
        if (instance == null) {
            return new PoolDecision.NoInstance();
        }
        PoolDecision decision = send(envelope.stanza(), use, to.bare(), instance.session());
        // A restoration may have finished since the assignment, and the call still needs its placement.
        return use.beginsCall() && decision instanceof PoolDecision.Send ? PoolDecision.WAIT : decision;
    }

    /** See {@link FormerOwnerFilter#isDuplicate}. */
    public CompletableFuture<Boolean> hasReachedFormerOwner(Envelope envelope) {
        return formerOwners.isDuplicate(envelope);
    }

    private boolean isForEndedSession(Envelope answer) {
        return RequestTags.mayBeTaggedAnswer(answer.stanza())
                && pools.leases().poolOf(answer.recipient().domain()).values().stream()
                        .flatMap(lease -> lease.history().stream())
                        .anyMatch(ending -> RequestTags.isAnswerFor(answer.stanza(), ending.session()));
    }

    private PoolDecision decideByPlacement(CallPlacement placement, Stanza stanza, AddressUse use, boolean isResent) {
        Jid call = placement.call();
        String session = placement.session();
        if (placement.state() == State.MOVING || !pools.isLeased(call.domain(), session)) {
            return PoolDecision.WAIT;
        }
        Jid from = stanza.from();
        CompletionStage<?> retry = from != null && !isResent && OutlierDetector.isAttempt(stanza, use)
                ? homes.retryElsewhere(placement, from)
                : null;
        if (retry != null) {
            return new PoolDecision.Wait(retry);
        }
        if (use.needsPlacement() && placement.state() != State.RUNNING) {
            // A call that has ended on a draining instance is about to lose its placement, and then begins elsewhere.
            return placement.state() == State.IDLE && pools.isDraining(placement)
                    ? PoolDecision.WAIT
                    : new PoolDecision.Wait(pools.setState(placement, State.RUNNING));
        }
        return switch (handover.admit(placement, stanza)) {
            case SEND -> send(stanza, use, call, session);
            case WAIT -> PoolDecision.WAIT;
            case REFUSE -> new PoolDecision.Refuse(BridgeHandover.NOT_READY);
            case DISCARD -> new PoolDecision.Refuse(null);
        };
    }

    private PoolDecision send(Stanza stanza, AddressUse use, Jid call, String session) {
        if (use != AddressUse.NONE && handover.protectedRooms().isClosedTo(stanza.from(), call, session)) {
            CallPlacement placement = pools.placements().find(call);
            CompletionStage<?> retry =
                    placement == null || stanza.from() == null ? null : homes.retryElsewhere(placement, stanza.from());
            return new PoolDecision.Wait(
                    retry != null ? retry : handover.protectedRooms().restore(stanza, call, session));
        }
        CompletionStage<?> initiation = use == AddressUse.JINGLE_INITIATION && stanza.from() != null
                ? recordInitiation(stanza, Objects.requireNonNull(stanza.to()), stanza.from(), session)
                : null;
        if (initiation != null) {
            return new PoolDecision.Wait(initiation);
        }
        return use == AddressUse.JOIN ? afterAdmission(stanza, session) : new PoolDecision.Send(session);
    }

    /** The instance that has admitted a guest may no longer be the one that has its call. */
    private PoolDecision afterAdmission(Stanza join, String session) {
        ComponentConnectionEntry connection = pools.connectionOf(session);
        if (connection == null) {
            return PoolDecision.WAIT;
        }
        CompletableFuture<?> admission = handover.guests().readmit(Objects.requireNonNull(join.from()), connection);
        return admission.isDone() ? new PoolDecision.Send(session) : new PoolDecision.Wait(admission);
    }

    /** Such an address could reach the room on another instance, without its protection. */
    private boolean isOtherSpellingOfAHome(Jid to) {
        Jid folded = Nodeprep.otherSpellingOf(to);
        return folded != null && pools.homes().find(folded) != null;
    }

    /** Returns a stanza with the ID under which a connector's session must get it. */
    public Stanza asWritten(Stanza routed, String session) {
        return ConnectorSessions.isSession(session)
                ? handover.recorder().tagged(RequestTags.remove(routed, session))
                : routed;
    }

    /** Notes a stanza that is written to a connector's session. */
    public void onDelivered(Stanza stanza, String session) {
        Jid to = stanza.to();
        Jid from = stanza.from();
        if (to != null && from != null && to.local() != null && pools.isPool(to.domain())) {
            outliers.onDelivered(stanza, to.bare(), from, session);
        }
    }

    /**
     * Notes a stanza from a connector's session. Returns the commit that must precede its routing, or null.
     *
     * @param isNext whether all earlier stanzas of the connection have been routed
     */
    public @Nullable CompletionStage<?> onSent(Stanza stanza, String session, boolean isNext) {
        Jid from = stanza.from();
        if (from == null || from.local() == null || !pools.isPool(from.domain())) {
            return null;
        }
        CompletionStage<?> failure = outliers.onSent(stanza, from.bare(), session);
        CompletionStage<?> refusal = failure != null ? failure : refusals.forward(stanza, session);
        if (refusal != null) {
            return refusal;
        }
        CompletionStage<?> claim = homes.claim(stanza, from.bare(), session);
        if (AddressUse.of(stanza) != AddressUse.JINGLE_INITIATION) {
            return claim == null && isNext ? recordResult(stanza, from, session) : claim;
        }
        Jid peer = Objects.requireNonNull(stanza.to());
        if (claim == null) {
            return recordInitiation(stanza, from, peer, session);
        }
        BooleanSupplier isCurrent = handover.recorder().watchService();
        return claim.thenCompose(claimed -> {
            CompletionStage<Void> recorded =
                    isCurrent.getAsBoolean() ? recordInitiation(stanza, from, peer, session) : null;
            return recorded == null ? CompletableFuture.completedFuture(null) : recorded;
        });
    }

    private @Nullable CompletionStage<?> recordResult(Stanza stanza, Jid address, String session) {
        CompletionStage<?> recorded = handover.recorder().recordResult(stanza, session);
        return recorded == null
                ? null
                : recorded.thenRun(() -> homes.charge(address, Objects.requireNonNull(stanza.to())));
    }

    private @Nullable CompletionStage<Void> recordInitiation(Stanza request, Jid address, Jid peer, String session) {
        CallPlacement placement = pools.placements().find(address);
        return placement != null && placement.session().equals(session)
                ? handover.recorder().recordInitiation(request, address, peer, session)
                : null;
    }

    /** Returns an instance's stanza as it is routed; see {@link RequestTags}. */
    public Stanza tagged(Stanza stanza, String session) {
        if (!(stanza instanceof Iq request && request.isRequest())
                || !pools.isPool(ConnectorSessions.domainOf(session))) {
            return stanza;
        }
        CallPlacement placement = pools.placements().find(Objects.requireNonNull(request.from()));
        boolean isFromOwnCall = placement != null && placement.session().equals(session);
        return isFromOwnCall ? request : RequestTags.add(session, request);
    }

    /**
     * Returns whether a stanza must not be routed, because its sender is an instance that does not have the call. Answers pass, since
     * the instance has been given their requests. A successor sends nothing before every node knows that the former owner has gone.
     */
    public boolean isFenced(Stanza stanza, Endpoint sender) {
        Jid from = stanza.from();
        if (from == null
                || !ConnectorSessions.isSession(sender.sessionId())
                || (stanza instanceof Iq iq && !iq.isRequest())
                || (stanza instanceof Message && stanza.isError())
                || !pools.isPool(from.domain())) {
            return false;
        }
        CallPlacement placement = pools.placements().find(from);
        return placement != null
                && !placement.session().equals(sender.sessionId())
                && !mayBeFromNextOwner(stanza, placement);
    }

    /**
     * A new call at the address can begin before this node has applied its placement, but not with a departure. A move waits for
     * every node. In both cases, the sender is a former owner that reacts to the loss of its participants.
     */
    private boolean mayBeFromNextOwner(Stanza stanza, CallPlacement placement) {
        return pools.isChangingOwner(placement)
                && placement.state() != State.MOVING
                && !(stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE);
    }
}

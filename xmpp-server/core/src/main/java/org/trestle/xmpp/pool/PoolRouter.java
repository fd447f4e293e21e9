package org.trestle.xmpp.pool;

import com.google.common.hash.Hashing;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.budget.Principal;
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
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.Muc;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacement.State;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Envelope;

/**
 * Decides which instance of a pool gets a stanza, and which instance may speak for a call. Thread-safe.
 *
 * <ol>
 *   <li>An answer goes to the instance that has asked.
 *   <li>A stanza for a call with a {@link CallPlacement} goes to its owner. A join creates the placement first.
 *   <li>Any other stanza goes to the instance with the highest affinity to its recipient or, if that is the domain, to its sender.
 * </ol>
 */
public final class PoolRouter {
    private static final StanzaError ALL_DRAINING = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "every instance of this bridge is draining, so it starts no new call; try again later");

    private final Pools pools;
    private final CallPlacer placer;
    private final BridgeHandover handover;
    private final JidPriorityClassifier priorities;
    private final FormerOwnerFilter formerOwners;

    public PoolRouter(
            Pools pools,
            CallPlacer placer,
            BridgeHandover handover,
            JidPriorityClassifier priorities,
            Endpoints endpoints) {
        this.formerOwners = new FormerOwnerFilter(pools, endpoints);
        this.pools = pools;
        this.placer = placer;
        this.handover = handover;
        this.priorities = priorities;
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
        Jid subject = subjectOf(envelope.stanza().from(), to);
        String asker = askerOf(envelope);
        boolean isSeparate = asker != null && !asker.equals(sessionFor(subject, to));
        return new QueueKey(to.domain(), subject, isSeparate ? Objects.requireNonNull(asker) : "");
    }

    private static Jid subjectOf(@Nullable Jid from, Jid to) {
        return to.local() == null && from != null ? from.bare() : to.bare();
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

    /** Returns the connection that now receives the stanzas between two addresses, or null. */
    public @Nullable ComponentConnectionEntry connectionFor(Jid from, Jid to) {
        String session = sessionFor(subjectOf(from, to), to);
        return session == null ? null : pools.connectionOf(session);
    }

    private @Nullable String sessionFor(Jid subject, Jid to) {
        CallPlacement placement = pools.placements().find(to);
        return placement == null ? sessionWithAffinity(subject, to.domain()) : placement.session();
    }

    private @Nullable String sessionWithAffinity(Jid subject, String domain) {
        return pools.instances(domain).stream()
                .min(Comparator.comparing((PoolInstance each) -> !each.isReady())
                        .thenComparing(each -> each.drain() != Drain.NONE)
                        .thenComparing(affinityTo(subject)))
                .map(PoolInstance::session)
                .orElse(null);
    }

    /** Orders instances by rendezvous hashing, so that an address changes its instance only when that one goes, or to a new one. */
    static Comparator<PoolInstance> affinityTo(Jid subject) {
        long high = (long) subject.toString().hashCode() << Integer.SIZE;
        return Comparator.comparingInt(each -> Hashing.murmur3_32_fixed()
                .hashLong(high | Integer.toUnsignedLong(each.name().hashCode()))
                .asInt());
    }

    /** Decides about the oldest stanza of a queue. It is asked again until the stanza has left that queue. */
    public PoolDecision decide(Envelope envelope) {
        String asker = askerOf(envelope);
        if (asker != null) {
            return new PoolDecision.Send(asker);
        }
        if (isForEndedSession(envelope)) {
            return new PoolDecision.Refuse(null);
        }
        Jid to = envelope.recipient();
        CallPlacement placement = pools.placements().find(to);
        if (placement != null) {
            return decideByPlacement(placement, envelope.stanza());
        }
        if (pools.leases().of(to.domain()).holder() != null) {
            return PoolDecision.WAIT; // The bridge has just become a pool, and its running calls are being placed.
        }
        if (isJoin(envelope.stanza())) {
            return place(envelope);
        }
        String session = sessionWithAffinity(subjectOf(envelope.stanza().from(), to), to.domain());
        return session == null ? new PoolDecision.NoInstance() : new PoolDecision.Send(session);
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

    private static boolean isJoin(Stanza stanza) {
        return stanza instanceof Presence presence
                && presence.type() == Presence.Type.AVAILABLE
                && Muc.isJoin(presence);
    }

    private PoolDecision place(Envelope join) {
        Jid call = join.recipient().bare();
        List<PoolInstance> instances = pools.instances(call.domain());
        CallPlacer.Reservation reservation = placer.reserve(call, instances, HostSelector::forNewCall);
        if (reservation == null) {
            return instances.isEmpty() ? new PoolDecision.NoInstance() : new PoolDecision.Refuse(ALL_DRAINING);
        }
        StanzaSource source = join.source();
        Principal payer =
                priorities.payerOf(join.stanza(), join.priority(), source == null ? null : source.principal());
        return new PoolDecision.Wait(placer.place(call, reservation, State.RUNNING, payer));
    }

    private PoolDecision decideByPlacement(CallPlacement placement, Stanza stanza) {
        Jid call = placement.call();
        String session = placement.session();
        if (placement.state() == State.MOVING || !pools.isLeased(call.domain(), session)) {
            return PoolDecision.WAIT;
        }
        boolean isJoin = isJoin(stanza);
        if (isJoin && placement.state() != State.RUNNING) {
            // A call that has ended on a draining instance is about to lose its placement, and then begins elsewhere.
            return placement.state() == State.IDLE
                            && pools.drains()
                                            .of(
                                                    call.domain(),
                                                    placement.instance().name())
                                    != Drain.NONE
                    ? PoolDecision.WAIT
                    : new PoolDecision.Wait(pools.placements()
                            .replace(
                                    call,
                                    placement,
                                    placement.in(State.RUNNING, pools.timers().now())));
        }
        return switch (handover.admit(placement, stanza)) {
            case SEND -> isJoin ? afterAdmission(stanza, session) : new PoolDecision.Send(session);
            case WAIT -> PoolDecision.WAIT;
            case REFUSE -> new PoolDecision.Refuse(BridgeHandover.NOT_READY);
            case DISCARD -> new PoolDecision.Refuse(null);
        };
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

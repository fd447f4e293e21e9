package org.trestle.xmpp.pool;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.handover.AddressUse;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.Muc;
import org.trestle.xmpp.placement.AddressHome.Standing;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.InstanceHealthStore.CallKind;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.policy.JidPriorityClassifier;

/**
 * Watches how the instances on this node's connections answer their new calls, and records that in the {@code InstanceHealthStore} and in
 * the call's home. An error that blames the caller says nothing about the instance, and a stranger's failure only redirects its own retry.
 * Thread-safe.
 *
 * <p>At an address that the instance has served before, silence, a Jingle session's failure and a stranger's failure at a protected room move
 * the address only if the instance is suspected, because a working program causes these too.
 */
public final class OutlierDetector implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OutlierDetector.class);
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

    /** How long a late answer can still correct the verdict. */
    private static final Duration RETENTION = Duration.ofMinutes(10);

    private static final int MAX_ATTEMPTS = 10_000;

    /** @param order see {@link BridgeHandover#orderOf}, before the attempt */
    private record Attempt(
            Jid call, Jid caller, CallKind kind, int idHash, String session, long order, long startNanos) {}

    private final Pools pools;
    private final BridgeHandover handover;
    private final JidPriorityClassifier priorities;
    private final BackgroundTaskHealth health;
    private final ListenerRegistration subscription;

    /** The latest unanswered attempt to begin each call. */
    private final Map<Jid, Attempt> attempts = new ConcurrentHashMap<>();

    public OutlierDetector(
            Pools pools, BridgeHandover handover, JidPriorityClassifier priorities, MeterRegistry registry) {
        this.pools = pools;
        this.handover = handover;
        this.priorities = priorities;
        this.health = new BackgroundTaskHealth("call-outcomes", registry);
        subscription = handover.onRecordChanged(this::onRecordChanged);
    }

    /** An acceptance that has arrived at another node shows in the record. A refusal comes from the {@link RefusalForwarder}. */
    private void onRecordChanged(Jid call) {
        Attempt attempt = attempts.get(call);
        if (attempt != null
                && (handover.hasBegun(call) || handover.orderOf(call, attempt.caller) > attempt.order)
                && attempts.remove(call, attempt)) {
            CallPlacement placement = pools.placements().find(call);
            if (placement != null && placement.session().equals(attempt.session)) {
                pools.timers().after(Duration.ZERO, () -> onAnswered(attempt, true));
            }
        }
    }

    /** Notes a stanza that an instance's connection has accepted. */
    void onDelivered(Stanza stanza, Jid call, Jid caller, String session) {
        AddressUse use = AddressUse.of(stanza);
        if (!isAttempt(stanza, use) || attempts.size() >= MAX_ATTEMPTS || handover.hasBegun(call)) {
            return;
        }
        CallKind kind = use == AddressUse.JOIN ? CallKind.JOIN : CallKind.JINGLE;
        long now = pools.timers().nanos();
        Attempt attempt = new Attempt(
                call, caller, kind, Objects.hashCode(stanza.id()), session, handover.orderOf(call, caller), now);
        Predicate<Attempt> isOpen = known -> known.session.equals(session) && !isOlderThan(ANSWER_TIMEOUT, known);
        if (attempt.equals(attempts.merge(call, attempt, (known, next) -> isOpen.test(known) ? known : next))) {
            pools.timers().after(ANSWER_TIMEOUT, () -> {
                if (attempt.equals(attempts.get(call)) && pools.cluster().serving() && !handover.hasBegun(call)) {
                    onFailure(attempt, true);
                }
            });
        }
    }

    /** Returns whether a stanza would begin a call, and must be answered. */
    static boolean isAttempt(Stanza stanza, AddressUse use) {
        return use == AddressUse.JINGLE_INITIATION || (use == AddressUse.JOIN && Muc.expectsAnswer(stanza));
    }

    private boolean isOlderThan(Duration age, Attempt attempt) {
        return pools.timers().nanos() - attempt.startNanos > age.toNanos();
    }

    /** Notes an instance's stanza. A failure waits for the returned stage, so that even an immediate retry goes elsewhere. */
    @Nullable
    CompletionStage<?> onSent(Stanza stanza, Jid call, String session) {
        Attempt attempt = attempts.get(call);
        if (attempt == null
                || !attempt.session.equals(session)
                || !answers(stanza, attempt)
                || !attempts.remove(call, attempt)) {
            return null;
        }
        if (AddressUse.isFailure(stanza)) {
            return onFailure(attempt, false)
                    .thenCompose(recorded -> pools.cluster().tables().awaitAppliedEverywhere());
        }
        onAnswered(attempt, !stanza.isError());
        return null;
    }

    private void onAnswered(Attempt attempt, boolean isAccepted) {
        if (isAccepted) {
            health.watch(pools.health().recordSuccess(attempt.session, attempt.kind));
        }
        PoolInstance instance = pools.instanceOf(attempt.session);
        if (instance != null) {
            health.watch(pools.homes()
                    .updateIfOn(
                            attempt.call,
                            instance.name(),
                            home -> home.hasFailed() ? home.on(instance.name(), home.standing(), home.used()) : home));
        }
    }

    private static boolean answers(Stanza stanza, Attempt attempt) {
        if (attempt.kind == CallKind.JINGLE) {
            return stanza instanceof Iq iq
                    && !iq.isRequest()
                    && iq.id().hashCode() == attempt.idHash
                    && attempt.caller.equals(iq.to());
        }
        return stanza instanceof Presence presence
                && (presence.type() == Presence.Type.AVAILABLE
                        || (presence.isError() && attempt.caller.equals(presence.to())));
    }

    private CompletionStage<?> onFailure(Attempt attempt, boolean isSilence) {
        PoolInstance instance = pools.instanceOf(attempt.session);
        // A room rightly answers a Jingle request with service-unavailable.
        if (instance == null || (attempt.kind == CallKind.JINGLE && handover.isRoom(attempt.call))) {
            return CompletableFuture.completedFuture(null);
        }
        boolean isStranger = switch (priorities.principal(attempt.caller).type()) {
            case ACCOUNT, COMPONENT -> false;
            case GUEST, ANONYMOUS, REMOTE, GATEWAY, UNAUTHENTICATED -> true;
        };
        CompletionStage<?> counted = isStranger
                ? CompletableFuture.completedFuture(null)
                : count(instance, attempt.kind, attempt.caller, attempt.call, !isSilence);
        return health.watch(counted.thenCompose(done -> {
            // A waiting room is silent too, so silence alone does not part an address from its state.
            boolean isCertain = (!isSilence && showsFailure(attempt, isStranger))
                    || !pools.works(attempt.call.domain(), instance.holder())
                    || isSuspected(instance);
            return pools.homes().updateIfOn(attempt.call, instance.name(), home -> {
                boolean isOpen = !isSilence || attempts.containsKey(attempt.call);
                return isOpen && (isCertain || home.standing() != Standing.ACCEPTED)
                        ? home.failedOn(instance.name())
                        : home;
            });
        }));
    }

    /**
     * Returns whether one refusal may move an address that its instance has served. A working program also refuses a kind of call that it
     * does not support, and a Jingle session for an absent callee. A stranger never moves a protected room.
     */
    private boolean showsFailure(Attempt attempt, boolean isStranger) {
        if (attempt.kind != CallKind.JOIN) {
            return false;
        }
        List<PoolInstance> pool = pools.instances(attempt.call.domain());
        boolean hasRooms = handover.isRoom(attempt.call) || pools.health().hasServed(pool, CallKind.JOIN);
        return isStranger
                ? hasRooms && handover.protectedRooms().keeperOf(attempt.call) == null
                : hasRooms || !pools.health().hasServed(pool, CallKind.JINGLE);
    }

    /** @param failed the instance that has failed the same request before, or null */
    CompletionStage<?> onAdmitted(Jid call, String session, @Nullable PoolInstance failed) {
        CompletionStage<?> served = pools.health().recordSuccess(session, CallKind.ADMISSION);
        return health.watch(served.thenCompose(done -> failed == null
                ? CompletableFuture.completedFuture(null)
                : count(failed, CallKind.ADMISSION, call, call, false)
                        .thenCompose(counted ->
                                pools.homes().updateIfOn(call, failed.name(), home -> home.failedOn(failed.name())))
                        .thenAccept(marked -> {})));
    }

    private CompletionStage<?> count(PoolInstance instance, CallKind kind, Jid caller, Jid call, boolean isRefusal) {
        boolean wasSuspected = isSuspected(instance);
        return pools.health()
                .recordFailure(instance.session(), kind, caller, call, isRefusal)
                .thenRun(() -> {
                    if (!wasSuspected && isSuspected(instance)) {
                        LOG.warn(
                                "instance={} of {} refuses or ignores new calls that other instances serve, so new calls avoid it for now;"
                                        + " check the log of its program",
                                instance.name(),
                                call.domain());
                    }
                });
    }

    private boolean isSuspected(PoolInstance instance) {
        return pools.health()
                .isSuspected(instance.session(), pools.instances(ConnectorSessions.domainOf(instance.session())));
    }

    /** Forgets the old attempts, and the outcomes of the ended sessions in the domains that match. */
    void expire(Predicate<String> isResponsible) {
        attempts.values()
                .removeIf(each -> isOlderThan(RETENTION, each)
                        || (isOlderThan(ANSWER_TIMEOUT, each)
                                && pools.placements().find(each.call) == null));
        health.watch(pools.health().forget(session -> {
            String domain = ConnectorSessions.domainOf(session);
            return isResponsible.test(domain) && !pools.isLeased(domain, session);
        }));
    }

    @Override
    public void close() {
        subscription.close();
    }
}

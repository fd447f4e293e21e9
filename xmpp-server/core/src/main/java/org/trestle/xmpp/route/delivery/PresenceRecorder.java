package org.trestle.xmpp.route.delivery;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.handover.BridgeInstances;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;

/** Adds delivered presence to the {@link DeliveredPresenceIndex}, and finds the senders that had ended before it arrived. Thread-safe. */
final class PresenceRecorder {
    private final DeliveredPresenceIndex index;
    private final PresenceSenders senders;
    private final JidPriorityClassifier priorities;
    private final RouteMeters meters;
    private final Consumer<PresenceSenderIdentity> onAlreadyEnded;

    /** The tracked senders that the directory did not list, by their addresses. */
    private final Map<Jid, Set<PresenceSenderIdentity>> unverified = new ConcurrentHashMap<>();

    PresenceRecorder(
            DeliveredPresenceIndex index,
            PresenceSenders senders,
            RouteMeters meters,
            Consumer<PresenceSenderIdentity> onAlreadyEnded) {
        this.index = index;
        this.senders = senders;
        this.priorities = senders.node().priorities();
        this.meters = meters;
        this.onAlreadyEnded = onAlreadyEnded;
    }

    boolean admits(PresenceSenderIdentity from, Watcher watcher, Envelope envelope) {
        return index.admits(from, watcher, envelope.priority(), payerOf(envelope));
    }

    private Supplier<Principal> payerOf(Envelope envelope) {
        StanzaSource source = envelope.source();
        return () ->
                priorities.payerOf(envelope.stanza(), envelope.priority(), source == null ? null : source.principal());
    }

    /**
     * Records that a recipient has received a sender's presence. Returns false if the index is full.
     *
     * @param envelope null if the presence has come from the cache, or another node has delivered it
     */
    boolean record(PresenceSenderIdentity from, Watcher watcher, @Nullable Envelope envelope) {
        boolean isAdded = envelope == null
                ? index.add(from, watcher, Priority.ACCOUNT, () -> priorities.principal(from.jid()))
                : index.add(from, watcher, envelope.priority(), payerOf(envelope));
        if (!isAdded) {
            meters.untracked();
        } else if (!senders.exists(from)) {
            unverified.compute(from.jid(), (address, known) -> {
                Set<PresenceSenderIdentity> all = known == null ? ConcurrentHashMap.newKeySet(1) : known;
                all.add(from);
                return all;
            });
            verify(List.of(from));
        }
        return isAdded;
    }

    /** Repeats the checks that have failed for lack of a quorum. Called about once a second. */
    void tick() {
        verify(unverified.values().stream().flatMap(Set::stream).toList());
    }

    /** A sender that the directory does not list has ended only if it is still missing once this node has caught up with the log. */
    private void verify(List<PresenceSenderIdentity> missing) {
        if (missing.isEmpty()) {
            return;
        }
        senders.node().cluster().tables().barrier().thenRun(() -> {
            for (PresenceSenderIdentity from : missing) {
                unverified.computeIfPresent(
                        from.jid(), (address, all) -> all.remove(from) && all.isEmpty() ? null : all);
                if (!senders.exists(from)) {
                    onAlreadyEnded.accept(from);
                }
            }
        });
    }

    /** Returns whether unavailable presence may matter although the index has no entry: it comes directly from its sender, or the index is full. */
    boolean mayLackEntry(Watcher watcher, Envelope unavailable) {
        return (unavailable.hops() == 0 && unavailable.source() != null) || index.isFull(watcher.audience());
    }

    /**
     * Returns whether the recipient has already received presence from a newer session with the sender's full JID. If
     * this node lags behind in the Raft log, that presence can arrive before this node learns that the older session
     * has ended, or that the newer one exists.
     */
    boolean hasPresenceOfSuccessor(Jid from, Watcher watcher) {
        if (senders.node().pools().isPool(from.domain())) {
            // An earlier call at this address may have been on another instance.
            String owner = senders.node().handover().instances().holder(from);
            return BridgeInstances.isInstance(owner)
                    && index.contains(new PresenceSenderIdentity(from, owner), watcher);
        }
        Binding now = senders.binding(from);
        return (now != null && index.contains(new PresenceSenderIdentity(from, now.session()), watcher))
                || unverified.getOrDefault(from, Set.of()).stream().anyMatch(each -> index.contains(each, watcher));
    }
}

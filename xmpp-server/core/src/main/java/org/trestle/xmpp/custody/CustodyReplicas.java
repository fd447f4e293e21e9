package org.trestle.xmpp.custody;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.xmpp.custody.CustodyUpdate.Answer;
import org.trestle.xmpp.custody.CustodyUpdate.Kind;
import org.trestle.xmpp.custody.CustodyUpdate.Source;

/** The owed stanzas of the nodes whose standby this node is. This class is not thread-safe. */
final class CustodyReplicas {
    private final class Replica {
        final OwedStanzaIndex stanzas = new OwedStanzaIndex(positions);

        /** The stanzas from before the latest {@link Kind#FIRST} that the source has not sent again. */
        final Set<UUID> unconfirmed = new HashSet<>();

        long serial;
        long knownLoss = CustodyUpdate.INCOMPLETE;
        boolean isFollowing;

        void remove(UUID id) {
            OwedStanza removed = stanzas.remove(id);
            budget.release(removed == null ? 0 : removed.footprint());
        }

        List<OwedStanza> clear() {
            List<OwedStanza> all = stanzas.all();
            all.forEach(each -> remove(each.id()));
            unconfirmed.clear();
            stopFollowing();
            return all;
        }

        void stopFollowing() {
            isFollowing = false;
            knownLoss = CustodyUpdate.INCOMPLETE;
        }
    }

    private final ResourceBudget budget;
    private final LongSupplier positions;

    /** A discarded replica stays until its source's epoch ends, so that a late request cannot revive it. */
    private final Map<Source, Replica> bySource = new LinkedHashMap<>();

    CustodyReplicas(ResourceBudget budget, LongSupplier positions) {
        this.budget = budget;
        this.positions = positions;
    }

    /** Applies a request of the kind {@link Kind#FIRST} or {@link Kind#NEXT}. */
    Answer apply(CustodyUpdate update) {
        Replica replica = bySource.computeIfAbsent(update.source(), first -> new Replica());
        if (update.serial() <= replica.serial) {
            return Answer.RETRY;
        }
        replica.serial = update.serial();
        if (update.kind() == Kind.FIRST) {
            replica.stopFollowing();
            replica.stanzas.all().forEach(each -> replica.unconfirmed.add(each.id()));
            replica.isFollowing = true;
        } else if (!replica.isFollowing) {
            return Answer.START_AGAIN;
        }
        update.settled().forEach(replica::remove);
        for (OwedStanza each : update.added()) {
            // This priority leaves a tenth of the budget to the replicas of new sessions.
            if (replica.stanzas.get(each.id()) == null && !budget.tryAcquire(each.footprint(), Priority.ACCOUNT)) {
                return Answer.RETRY;
            }
            replica.stanzas.put(each);
            replica.unconfirmed.remove(each.id());
        }
        if (update.knownLoss() != CustodyUpdate.INCOMPLETE) {
            replica.unconfirmed.forEach(replica::remove);
            replica.unconfirmed.clear();
            replica.knownLoss = update.knownLoss();
        }
        return Answer.APPLIED;
    }

    /** Applies a request that ends the replication, and returns the stanzas that the replica had. */
    List<OwedStanza> end(CustodyUpdate update) {
        Replica replica = bySource.computeIfAbsent(update.source(), first -> new Replica());
        if (update.serial() <= replica.serial) {
            return List.of();
        }
        replica.serial = update.serial();
        return replica.clear();
    }

    /** Removes the replicas of the matching sources, and returns their stanzas. */
    List<OwedStanza> removeIf(Predicate<Source> filter) {
        List<OwedStanza> removed = new ArrayList<>();
        bySource.entrySet().removeIf(each -> {
            boolean matches = filter.test(each.getKey());
            if (matches) {
                removed.addAll(each.getValue().clear());
            }
            return matches;
        });
        return removed;
    }

    /** Records that the sources may continue without this node. Their stanzas stay, because a source may have failed. */
    void stopFollowing() {
        bySource.values().forEach(Replica::stopFollowing);
    }

    List<OwedStanzaIndex> indexes() {
        return bySource.values().stream().map(each -> each.stanzas).toList();
    }

    /** Returns the sources whose replicas have every stanza that they have acknowledged, or have taken over up to this loss. */
    List<Source> completeSources(long lossIndex) {
        return bySource.entrySet().stream()
                .filter(each -> each.getValue().knownLoss >= lossIndex)
                .map(Map.Entry::getKey)
                .toList();
    }
}

package org.trestle.xmpp.replication;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.MemoryLimits;

/**
 * The replicas that this node holds for the sessions of other nodes. All replicas share one memory budget. When it is
 * exhausted, large replicas of low-priority sessions are evicted first. Thread-safe; each replica is guarded by its own
 * monitor.
 */
final class BoundedSessionReplicaMap {
    /**
     * Eviction continues until usage has fallen to this percentage of the budget, so that it does not run on every
     * update.
     */
    private static final int EVICTION_TARGET_PERCENT = 75;

    private static final class Entry {
        final String session;
        final SessionReplica replica;
        final Priority priority;

        // The bytes charged to the memory budget, and whether the entry was removed. Guarded by the replica's monitor.
        long charged;
        boolean removed;

        Entry(String session, SessionReplica replica, Priority priority) {
            this.session = session;
            this.replica = replica;
            this.priority = priority;
        }
    }

    private record Candidate(Entry entry, long bytes) {
        boolean isSmall() {
            return bytes <= MemoryLimits.SMALL_BACKLOG_BYTES;
        }
    }

    /**
     * The order of eviction. Large replicas are evicted before small ones, which spares the sessions of call
     * participants, whose replicas are small. The replicas of Jitsi services are evicted last.
     */
    private static final Comparator<Candidate> EVICTION_ORDER = Comparator.comparing(
                    (Candidate each) -> each.entry().priority == Priority.RESERVED)
            .thenComparing(Candidate::isSmall)
            .thenComparing(each -> each.entry().priority)
            .thenComparing(Comparator.comparingLong(Candidate::bytes).reversed());

    private final Map<String, Entry> entries = new ConcurrentHashMap<>();
    private final ResourceBudget budget;
    private final JidPriorityClassifier priorities;
    private final BiConsumer<String, SessionReplica> evicted;
    private final Object evicting = new Object();

    /** @param evicted called for each replica that was removed for lack of memory */
    BoundedSessionReplicaMap(
            ResourceBudget budget, JidPriorityClassifier priorities, BiConsumer<String, SessionReplica> evicted) {
        this.budget = budget;
        this.priorities = priorities;
        this.evicted = evicted;
    }

    int size() {
        return entries.size();
    }

    boolean containsKey(String session) {
        return entries.containsKey(session);
    }

    @Nullable
    SessionReplica get(String session) {
        Entry entry = entries.get(session);
        return entry == null ? null : entry.replica;
    }

    void put(String session, SessionReplica replica) {
        Jid address = Jid.parse(replica.address());
        Entry before = entries.put(
                session, new Entry(session, replica, address == null ? Priority.ANONYMOUS : priorities.of(address)));
        if (before != null) {
            release(before);
        }
        changed(session);
    }

    @Nullable
    SessionReplica remove(String session) {
        Entry entry = entries.remove(session);
        if (entry == null) {
            return null;
        }
        release(entry);
        return entry.replica;
    }

    void removeIf(BiPredicate<String, SessionReplica> condition) {
        for (Entry entry : List.copyOf(entries.values())) {
            if (condition.test(entry.session, entry.replica) && entries.remove(entry.session, entry)) {
                release(entry);
            }
        }
    }

    private void release(Entry entry) {
        synchronized (entry.replica) {
            entry.removed = true;
            budget.release(entry.charged);
            entry.charged = 0;
        }
    }

    /**
     * Updates the memory budget with the current size of a session's replica, and evicts replicas if the budget is
     * exceeded. The caller must not hold the monitor of any replica.
     */
    void changed(String session) {
        Entry entry = entries.get(session);
        if (entry == null) {
            return;
        }
        long delta;
        synchronized (entry.replica) {
            delta = entry.removed ? 0 : entry.replica.footprint() - entry.charged;
            entry.charged += delta;
            if (delta != 0) {
                budget.acquire(delta);
            }
        }
        if (delta > 0 && budget.used() > budget.limit()) {
            evict().forEach(victim -> evicted.accept(victim.session, victim.replica));
        }
    }

    private List<Entry> evict() {
        List<Entry> victims = new ArrayList<>();
        synchronized (evicting) {
            if (budget.used() <= budget.limit()) {
                return victims;
            }
            List<Candidate> candidates = new ArrayList<>(entries.size());
            for (Entry entry : entries.values()) {
                synchronized (entry.replica) {
                    candidates.add(new Candidate(entry, entry.charged));
                }
            }
            candidates.sort(EVICTION_ORDER);
            long target = budget.limit() * EVICTION_TARGET_PERCENT / 100;
            for (Candidate candidate : candidates) {
                if (budget.used() <= target) {
                    break;
                }
                if (entries.remove(candidate.entry().session, candidate.entry())) {
                    release(candidate.entry());
                    budget.recordRefusal();
                    victims.add(candidate.entry());
                }
            }
        }
        return victims;
    }
}

package org.trestle.xmpp.route.delivery;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.ResourceBudget;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;

/**
 * Records which senders' available presence was delivered to which recipients on this node, indexed in both directions.
 * The number of entries per audience (a receiving session or component) is bounded. Thread-safe.
 */
final class DeliveredPresenceIndex {

    /**
     * A recipient of presence.
     *
     * @param audience the key of the receiving session or component; see
     *     {@link org.trestle.xmpp.endpoint.Endpoint#audience}
     * @param to the address to which the presence was sent
     */
    record Watcher(String audience, Jid to) {}

    private record ReceivedPresence(PresenceSenderIdentity from, Jid to) {
        /**
         * Estimates the heap that this entry occupies, in bytes, including its record in the index by sender. Short
         * addresses are not counted, because their objects are shared with the sessions.
         */
        int footprint() {
            int chars = from.jid().toString().length() + to.toString().length();
            return ENTRY_BYTES + (chars <= SHARED_ADDRESS_CHARS ? 0 : chars * BYTES_PER_ADDRESS_CHAR);
        }
    }

    private static final int ENTRY_BYTES = 200;
    private static final int SHARED_ADDRESS_CHARS = 160;
    private static final int BYTES_PER_ADDRESS_CHAR = 4;

    /**
     * The number of recipients below which a sender's presence is tracked with the next higher priority. This favors
     * senders that use few entries when the index is nearly full.
     */
    private static final int FEW_ENTRIES = 4;

    private final Map<PresenceSenderIdentity, Set<Watcher>> watchersBySender = new ConcurrentHashMap<>();
    private final Map<String, Set<ReceivedPresence>> receivedByAudience = new ConcurrentHashMap<>();
    private final int maxPerAudience;
    private final ResourceBudget budget;

    /** @param maxPerAudience the maximum number of senders whose presence is tracked for one session or component */
    DeliveredPresenceIndex(int maxPerAudience, ResourceBudget budget) {
        this.budget = budget;
        this.maxPerAudience = maxPerAudience;
    }

    /**
     * Returns whether the index contains this sender's presence for the recipient, or has room to add it. Each
     * recipient has a limit on its entries. An anonymous sender that is already tracked for {@link #FEW_ENTRIES} or
     * more recipients is admitted only up to half of that limit.
     */
    boolean admits(PresenceSenderIdentity from, Watcher receiver, Priority sender) {
        ReceivedPresence entry = new ReceivedPresence(from, receiver.to);
        Set<ReceivedPresence> existing = receivedByAudience.getOrDefault(receiver.audience, Set.of());
        if (existing.contains(entry)) {
            return true;
        }
        Priority priority =
                !hasFewEntries(from) ? sender : sender == Priority.ANONYMOUS ? Priority.ACCOUNT : Priority.RESERVED;
        if (existing.size() >= (priority == Priority.ANONYMOUS ? maxPerAudience / 2 : maxPerAudience)) {
            return false;
        }
        boolean admitted = budget.admits(entry.footprint(), priority);
        if (!admitted) {
            budget.recordRefusal();
        }
        return admitted;
    }

    boolean hasFewEntries(PresenceSenderIdentity from) {
        return watchersBySender.getOrDefault(from, Set.of()).size() < FEW_ENTRIES;
    }

    /**
     * Records that a recipient has received a sender's available presence. Returns false if the index has no room; see
     * {@link #admits}.
     */
    boolean add(PresenceSenderIdentity from, Watcher receiver, Priority sender) {
        if (!admits(from, receiver, sender)) {
            return false;
        }
        ReceivedPresence entry = new ReceivedPresence(from, receiver.to);
        receivedByAudience.compute(receiver.audience, (audience, entries) -> {
            if (entries == null || !entries.contains(entry)) {
                budget.acquire(entry.footprint());
            }
            return with(entries, entry);
        });
        watchersBySender.compute(from, (same, receivers) -> with(receivers, receiver));
        return true;
    }

    /** Removes an entry and returns whether it existed. */
    boolean remove(PresenceSenderIdentity from, Watcher receiver) {
        removeReceived(from, receiver);
        Set<Watcher> receivers = watchersBySender.get(from);
        boolean existed = receivers != null && receivers.contains(receiver);
        watchersBySender.computeIfPresent(from, (sender, all) -> without(all, receiver));
        return existed;
    }

    /** Removes and returns all recipients of this sender's presence. */
    Set<Watcher> removeSender(PresenceSenderIdentity from) {
        Set<Watcher> receivers = watchersBySender.remove(from);
        if (receivers == null) {
            return Set.of();
        }
        for (Watcher receiver : receivers) {
            removeReceived(from, receiver);
        }
        return receivers;
    }

    private void removeReceived(PresenceSenderIdentity from, Watcher receiver) {
        ReceivedPresence entry = new ReceivedPresence(from, receiver.to);
        receivedByAudience.computeIfPresent(receiver.audience, (audience, entries) -> {
            if (entries.contains(entry)) {
                budget.release(entry.footprint());
            }
            return without(entries, entry);
        });
    }

    /** Removes all entries of a receiving session or component. */
    void removeAudience(String audience) {
        Set<ReceivedPresence> entries = receivedByAudience.remove(audience);
        if (entries != null) {
            for (ReceivedPresence entry : entries) {
                budget.release(entry.footprint());
                watchersBySender.computeIfPresent(
                        entry.from, (sender, receivers) -> without(receivers, new Watcher(audience, entry.to)));
            }
        }
    }

    /**
     * Returns whether the index has no room for more entries of this recipient. If so, some of the presence that the
     * recipient has received may not have been recorded.
     */
    boolean isFull(String audience) {
        Set<ReceivedPresence> entries = receivedByAudience.get(audience);
        return (entries != null && entries.size() >= maxPerAudience) || !budget.admits(ENTRY_BYTES, Priority.ACCOUNT);
    }

    boolean contains(PresenceSenderIdentity from, Watcher receiver) {
        Set<Watcher> receivers = watchersBySender.get(from);
        return receivers != null && receivers.contains(receiver);
    }

    /** Returns whether the recipient has received the presence of any session of this address. */
    boolean hasPresenceOf(String audience, Jid from) {
        Set<ReceivedPresence> entries = receivedByAudience.get(audience);
        return entries != null
                && entries.stream().anyMatch(entry -> entry.from.jid().equals(from));
    }

    /** Returns all tracked senders. The caller uses this to find the addresses of a component that has disconnected. */
    Set<PresenceSenderIdentity> senders() {
        return watchersBySender.keySet();
    }

    /**
     * Calls {@code fromAndTo} with the sender and the recipient address of each available presence that a session or
     * component has received.
     */
    void forEach(String audience, BiConsumer<PresenceSenderIdentity, Jid> fromAndTo) {
        Set<ReceivedPresence> entries = receivedByAudience.get(audience);
        if (entries != null) {
            entries.forEach(entry -> fromAndTo.accept(entry.from, entry.to));
        }
    }

    int size() {
        return watchersBySender.size();
    }

    private static <T> Set<T> with(@Nullable Set<T> set, T entry) {
        Set<T> all = set == null ? ConcurrentHashMap.newKeySet(4) : set;
        all.add(entry);
        return all;
    }

    private static <T> @Nullable Set<T> without(Set<T> set, T entry) {
        set.remove(entry);
        return set.isEmpty() ? null : set;
    }
}

package org.trestle.xmpp.route.delivery;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.session.ClientSession;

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
    record Watcher(String audience, Jid to) {
        static Watcher of(ClientSession session) {
            return new Watcher(session.audience(), session.address());
        }

        static Watcher ofComponent(Jid to) {
            return new Watcher(Endpoint.COMPONENT_AUDIENCE + to.domain(), to);
        }

        boolean isComponent() {
            return audience.startsWith(Endpoint.COMPONENT_AUDIENCE);
        }
    }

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

    /** Stands for the payer of an entry that counts against no share. */
    private static final Principal UNATTRIBUTED = Principal.SERVER;

    private final Map<PresenceSenderIdentity, Set<Watcher>> watchersBySender = new ConcurrentHashMap<>();

    /** The entries of each audience, each with the principal that pays for it or {@link #UNATTRIBUTED}. */
    private final Map<String, Map<ReceivedPresence, Principal>> receivedByAudience = new ConcurrentHashMap<>();

    /** Lets the entries of a sender on another node share one object, which their footprint does not include. */
    private final Interner<Principal> payers = Interners.newWeakInterner();

    private final int maxPerAudience;
    private final ResourceBudget budget;
    private final BudgetShares shares;

    /** @param maxPerAudience the maximum number of senders whose presence is tracked for one session or component */
    DeliveredPresenceIndex(int maxPerAudience, ResourceBudget budget) {
        this.budget = budget;
        this.shares = budget.perPrincipal();
        this.maxPerAudience = maxPerAudience;
    }

    /**
     * Returns whether the index contains this sender's presence for the recipient, or has room to add it. Each
     * recipient has a limit on its entries. An anonymous sender that is already tracked for {@link #FEW_ENTRIES} or
     * more recipients is admitted only up to half of that limit. While the budget is contended, any sender with that
     * many entries must stay within the share of its principal.
     */
    boolean admits(PresenceSenderIdentity from, Watcher receiver, Priority sender, Supplier<Principal> payer) {
        ReceivedPresence entry = new ReceivedPresence(from, receiver.to);
        Map<ReceivedPresence, Principal> existing = receivedByAudience.getOrDefault(receiver.audience, Map.of());
        if (existing.containsKey(entry)) {
            return true;
        }
        Priority priority =
                !hasFewEntries(from) ? sender : sender == Priority.ANONYMOUS ? Priority.ACCOUNT : Priority.RESERVED;
        if (existing.size() >= (priority == Priority.ANONYMOUS ? maxPerAudience / 2 : maxPerAudience)) {
            return false;
        }
        int bytes = entry.footprint();
        boolean admitted = budget.admits(bytes, priority)
                && (!shares.isContended(bytes) || hasFewEntries(from) || shares.admits(payer.get(), bytes));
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
    boolean add(PresenceSenderIdentity from, Watcher receiver, Priority sender, Supplier<Principal> payer) {
        if (!admits(from, receiver, sender, payer)) {
            return false;
        }
        ReceivedPresence entry = new ReceivedPresence(from, receiver.to);
        Principal charged = shares.isContended(entry.footprint()) ? payers.intern(payer.get()) : UNATTRIBUTED;
        receivedByAudience.compute(receiver.audience, (audience, entries) -> {
            Map<ReceivedPresence, Principal> all = entries == null ? new ConcurrentHashMap<>(4) : entries;
            if (all.putIfAbsent(entry, charged) == null) {
                charge(charged, entry.footprint());
            }
            return all;
        });
        watchersBySender.compute(from, (same, receivers) -> with(receivers, receiver));
        return true;
    }

    /** Adds {@code bytes}, which may be negative, to the budget. */
    private void charge(Principal payer, int bytes) {
        if (payer.equals(UNATTRIBUTED)) {
            budget.acquire(bytes);
        } else {
            shares.acquire(payer, bytes);
        }
    }

    /** Removes an entry and returns whether it existed. */
    boolean remove(PresenceSenderIdentity from, Watcher receiver) {
        removeReceived(from, receiver);
        Set<Watcher> receivers = watchersBySender.get(from);
        boolean existed = receivers != null && receivers.contains(receiver);
        watchersBySender.computeIfPresent(from, (sender, all) -> without(all, receiver));
        return existed;
    }

    /** Returns all recipients of this sender's presence. */
    List<Watcher> watchersOf(PresenceSenderIdentity from) {
        return List.copyOf(watchersBySender.getOrDefault(from, Set.of()));
    }

    private void removeReceived(PresenceSenderIdentity from, Watcher receiver) {
        ReceivedPresence entry = new ReceivedPresence(from, receiver.to);
        receivedByAudience.computeIfPresent(receiver.audience, (audience, entries) -> {
            Principal payer = entries.remove(entry);
            if (payer != null) {
                charge(payer, -entry.footprint());
            }
            return entries.isEmpty() ? null : entries;
        });
    }

    /** Removes all entries of a receiving session or component. */
    void removeAudience(String audience) {
        Map<ReceivedPresence, Principal> entries = receivedByAudience.remove(audience);
        if (entries != null) {
            entries.forEach((entry, payer) -> {
                charge(payer, -entry.footprint());
                watchersBySender.computeIfPresent(
                        entry.from, (sender, receivers) -> without(receivers, new Watcher(audience, entry.to)));
            });
        }
    }

    /**
     * Returns whether the index has no room for more entries of this recipient. If so, some of the presence that the
     * recipient has received may not have been recorded.
     */
    boolean isFull(String audience) {
        Map<ReceivedPresence, Principal> entries = receivedByAudience.get(audience);
        return (entries != null && entries.size() >= maxPerAudience) || !budget.admits(ENTRY_BYTES, Priority.ACCOUNT);
    }

    boolean contains(PresenceSenderIdentity from, Watcher receiver) {
        Set<Watcher> receivers = watchersBySender.get(from);
        return receivers != null && receivers.contains(receiver);
    }

    /** Returns whether the recipient has received the presence of any session of this address. */
    boolean hasPresenceOf(String audience, Jid from) {
        Map<ReceivedPresence, Principal> entries = receivedByAudience.get(audience);
        return entries != null
                && entries.keySet().stream().anyMatch(entry -> entry.from.jid().equals(from));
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
        Map<ReceivedPresence, Principal> entries = receivedByAudience.get(audience);
        if (entries != null) {
            entries.keySet().forEach(entry -> fromAndTo.accept(entry.from, entry.to));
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

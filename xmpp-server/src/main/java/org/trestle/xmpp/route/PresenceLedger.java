package org.trestle.xmpp.route;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Budget;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;

/**
 * Records which senders' available presence was delivered to which recipients on this node, indexed in both directions.
 * The number of entries per audience is bounded. Thread-safe.
 */
final class PresenceLedger {

    /**
     * A recipient of presence.
     *
     * @param audience see {@link org.trestle.xmpp.session.Endpoint#audience}
     * @param to the address to which the presence was sent
     */
    record Told(String audience, Jid to) {}

    private record Heard(Sender from, Jid to) {
        /** Returns the heap of this entry in both maps. Short addresses are shared with their sessions. */
        int footprint() {
            int chars = from.jid().toString().length() + to.toString().length();
            return ENTRY_BYTES + (chars <= SHARED_ADDRESS_CHARS ? 0 : chars * BYTES_PER_ADDRESS_CHAR);
        }
    }

    private static final int ENTRY_BYTES = 200;
    private static final int SHARED_ADDRESS_CHARS = 160;
    private static final int BYTES_PER_ADDRESS_CHAR = 4;

    /** A sender with fewer entries than this is admitted with the next higher priority. */
    private static final int FEW_ENTRIES = 4;

    private final Map<Sender, Set<Told>> told = new ConcurrentHashMap<>();
    private final Map<String, Set<Heard>> heard = new ConcurrentHashMap<>();
    private final int most;
    private final Budget budget;

    /** @param most the maximum number of entries per audience */
    PresenceLedger(int most, Budget budget) {
        this.budget = budget;
        this.most = most;
    }

    /** Returns whether the entry exists or has room. Anonymous senders with several entries may fill half of an audience. */
    boolean admits(Sender from, Told receiver, Priority sender) {
        Heard entry = new Heard(from, receiver.to);
        Set<Heard> had = heard.getOrDefault(receiver.audience, Set.of());
        if (had.contains(entry)) {
            return true;
        }
        Priority priority =
                !hasFew(from) ? sender : sender == Priority.ANONYMOUS ? Priority.ACCOUNT : Priority.RESERVED;
        if (had.size() >= (priority == Priority.ANONYMOUS ? most / 2 : most)) {
            return false;
        }
        boolean admitted = budget.admits(entry.footprint(), priority);
        if (!admitted) {
            budget.recordRefusal();
        }
        return admitted;
    }

    boolean hasFew(Sender from) {
        return told.getOrDefault(from, Set.of()).size() < FEW_ENTRIES;
    }

    /** Returns false when the entry is not {@linkplain #admits admitted}. */
    boolean add(Sender from, Told receiver, Priority sender) {
        if (!admits(from, receiver, sender)) {
            return false;
        }
        Heard entry = new Heard(from, receiver.to);
        heard.compute(receiver.audience, (audience, entries) -> {
            if (entries == null || !entries.contains(entry)) {
                budget.acquire(entry.footprint());
            }
            return with(entries, entry);
        });
        told.compute(from, (same, receivers) -> with(receivers, receiver));
        return true;
    }

    /** Removes an entry and returns whether it existed. */
    boolean remove(Sender from, Told receiver) {
        removeHeard(from, receiver);
        Set<Told> receivers = told.get(from);
        boolean was = receivers != null && receivers.contains(receiver);
        told.computeIfPresent(from, (sender, all) -> without(all, receiver));
        return was;
    }

    /** Removes and returns all recipients of this sender's presence. */
    Set<Told> end(Sender from) {
        Set<Told> receivers = told.remove(from);
        if (receivers == null) {
            return Set.of();
        }
        for (Told receiver : receivers) {
            removeHeard(from, receiver);
        }
        return receivers;
    }

    private void removeHeard(Sender from, Told receiver) {
        Heard entry = new Heard(from, receiver.to);
        heard.computeIfPresent(receiver.audience, (audience, entries) -> {
            if (entries.contains(entry)) {
                budget.release(entry.footprint());
            }
            return without(entries, entry);
        });
    }

    /** Removes all entries of an audience. */
    void forget(String audience) {
        Set<Heard> entries = heard.remove(audience);
        if (entries != null) {
            for (Heard entry : entries) {
                budget.release(entry.footprint());
                told.computeIfPresent(
                        entry.from, (sender, receivers) -> without(receivers, new Told(audience, entry.to)));
            }
        }
    }

    /** Returns whether presence delivered to the audience may have gone unrecorded for lack of room. */
    boolean isFull(String audience) {
        Set<Heard> entries = heard.get(audience);
        return (entries != null && entries.size() >= most) || !budget.admits(ENTRY_BYTES, Priority.ACCOUNT);
    }

    boolean contains(Sender from, Told receiver) {
        Set<Told> receivers = told.get(from);
        return receivers != null && receivers.contains(receiver);
    }

    /** Returns whether the audience has the presence of any session of this address. */
    boolean knows(String audience, Jid from) {
        Set<Heard> entries = heard.get(audience);
        return entries != null
                && entries.stream().anyMatch(entry -> entry.from.jid().equals(from));
    }

    /** Returns all senders, so that those of a disconnected component can be found. */
    Set<Sender> senders() {
        return told.keySet();
    }

    /** Passes each entry of an audience to the callback. */
    void each(String audience, BiConsumer<Sender, Jid> fromAndTo) {
        Set<Heard> entries = heard.get(audience);
        if (entries != null) {
            entries.forEach(entry -> fromAndTo.accept(entry.from, entry.to));
        }
    }

    int size() {
        return told.size();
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

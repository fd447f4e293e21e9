package org.trestle.xmpp.route.presence;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Presence;

/**
 * The presence of the cluster's sessions, and their recent departures. The session directory bounds the number of available
 * entries, and the budget bounds their content and the departures. Time is counted in the ticks at which the node was
 * serving. Reads are thread-safe, and the caller serializes all other calls.
 */
final class PresenceCache {
    /** How long a departure is kept for the sessions that move to this node. */
    static final int RETENTION_TICKS = 120;

    /** Larger presence is not kept, so that no account can occupy much of the budget. */
    private static final int MAX_KEPT_BYTES = 4096;

    private static final int ENTRY_BYTES = 200;

    private final ResourceBudget budget;
    private final Map<BareJid, List<PresenceChange>> byAccount = new ConcurrentHashMap<>();
    private final Deque<PresenceChange> departures = new ArrayDeque<>();

    /** The value of {@link #sequence} at each of the last ticks. */
    private final long[] sequences = new long[RETENTION_TICKS + 1];

    private long ticks;
    private long sequence;

    PresenceCache(ResourceBudget budget) {
        this.budget = budget;
    }

    List<PresenceChange> of(BareJid account) {
        return byAccount.getOrDefault(account, List.of());
    }

    @Nullable
    PresenceChange of(FullJid jid) {
        for (PresenceChange each : of(jid.bareJid())) {
            if (each.jid().resource().equals(jid.resource())) {
                return each;
            }
        }
        return null;
    }

    List<PresenceChange> available() {
        return byAccount.values().stream()
                .flatMap(List::stream)
                .filter(PresenceChange::isAvailable)
                .toList();
    }

    /** Returns the sequence number of the latest change. */
    long sequence() {
        return sequence;
    }

    /** Returns the sequence number of the latest change that is older than this many ticks. */
    long sequenceBefore(int age) {
        return ticks < age ? 0 : sequences[(int) ((ticks - age) % sequences.length)];
    }

    /** Records a change, and returns it with its presence even if that is not kept. */
    PresenceChange record(
            FullJid jid,
            String session,
            PresenceChange.Kind kind,
            @Nullable Presence presence,
            @Nullable EventExecutor loop) {
        int footprint = presence == null ? 0 : presence.footprint();
        PresenceChange change = new PresenceChange(jid, session, kind, presence, footprint, ++sequence, loop);
        List<PresenceChange> entries = removeFrom(of(jid.bareJid()), jid);
        // Half of the budget stays free for the presence that is tracked for each recipient.
        boolean fits = footprint <= MAX_KEPT_BYTES && budget.used() + footprint <= budget.limit() / 2;
        PresenceChange kept = fits ? change : change.withoutPresence();
        entries.add(kept);
        byAccount.put(jid.bareJid(), List.copyOf(entries));
        budget.acquire(bytes(kept));
        if (!kept.isAvailable()) {
            departures.add(kept);
        }
        return change;
    }

    private List<PresenceChange> removeFrom(List<PresenceChange> entries, FullJid jid) {
        List<PresenceChange> others = new ArrayList<>(entries.size() + 1);
        for (PresenceChange each : entries) {
            if (!each.jid().resource().equals(jid.resource())) {
                others.add(each);
            } else if (each.isAvailable()) {
                budget.release(bytes(each));
            }
        }
        return others;
    }

    /** An available entry without content is not charged, because the session directory has room for only so many. */
    private static int bytes(PresenceChange entry) {
        if (entry.presence() == null) {
            return entry.isAvailable() ? 0 : ENTRY_BYTES;
        }
        return ENTRY_BYTES + entry.footprint();
    }

    /** Returns whether a change is the latest one of its full JID. */
    boolean isCurrent(PresenceChange change) {
        PresenceChange current = of(change.jid());
        return current != null && current.sequence() == change.sequence();
    }

    /** Returns the current departures in a range of sequence numbers, which excludes its start. */
    List<PresenceChange> departures(long after, long upTo) {
        return after >= upTo
                ? List.of()
                : departures.stream()
                        .takeWhile(each -> each.sequence() <= upTo)
                        .filter(each -> each.sequence() > after && isCurrent(each))
                        .toList();
    }

    boolean isFull() {
        return !budget.admits(0, Priority.ACCOUNT);
    }

    void tick() {
        sequences[(int) (++ticks % sequences.length)] = sequence;
    }

    void forgetDepartures(long upTo) {
        while (!departures.isEmpty() && departures.element().sequence() <= upTo) {
            PresenceChange oldest = departures.remove();
            budget.release(bytes(oldest));
            if (isCurrent(oldest)) {
                byAccount.computeIfPresent(
                        oldest.jid().bareJid(),
                        (account, entries) ->
                                entries.size() == 1 ? null : List.copyOf(removeFrom(entries, oldest.jid())));
            }
        }
    }
}

package org.trestle.turn.journal;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.Refusal;
import org.trestle.turn.relay.RelayEvents;

/**
 * Logs refusals at the rate that {@link RefusalBook} allows. Refusals that are part of a normal exchange (the initial
 * 401, a stale nonce) are only counted. Thread-safe.
 */
public final class RelayJournal implements RelayEvents {
    private static final Logger log = LoggerFactory.getLogger("org.trestle.turn.refused");

    private final LongSupplier clock;
    private final Object lock = new Object();
    private final Map<String, KeyUse> keys = new HashMap<>();
    private final RefusalBook<Refusal> refusals;

    /**
     * The usage of a key on this node.
     *
     * @param allocations the number of allocations created with the key since the node started
     * @param last the time of the latest such allocation
     */
    public record KeyUse(long allocations, Instant last) {}

    /** @param clock the wall clock in milliseconds since 1970 */
    public RelayJournal(LongSupplier clock) {
        this.clock = clock;
        this.refusals = new RefusalBook<>(
                clock, refusal -> word(refusal) + " code=" + refusal.code().number(), "turn refusals");
    }

    @Override
    public void opened(AllocationView allocation) {
        Instant now = Instant.ofEpochMilli(clock.getAsLong());
        synchronized (lock) {
            KeyUse before = keys.get(allocation.keyLabel());
            if (before != null || keys.size() < RefusalBook.REMEMBERED) {
                keys.put(allocation.keyLabel(), new KeyUse(before == null ? 1 : before.allocations() + 1, now));
            }
        }
    }

    @Override
    public void closed(AllocationView allocation, String why) {
        if (log.isDebugEnabled()) {
            log.debug(
                    "user={} client={} allocation ended: {}",
                    Printable.quoted(allocation.username(), RefusalBook.NAME_SHOWN),
                    allocation.client(),
                    why);
        }
    }

    @Override
    public void refused(FiveTuple client, @Nullable String username, Refusal reason, String detail) {
        if (reason.isNormal()) {
            return;
        }
        String line = line(client.client().ip().getHostAddress(), username, reason, detail);
        if (line != null) {
            log.warn("{}", line);
        }
    }

    /** Counts a refusal. Returns the line to log, or null if the rate limit suppresses it. */
    @Nullable
    String line(String address, @Nullable String username, Refusal reason, String detail) {
        return refusals.add(reason, address, username, detail.isEmpty() ? reason.words() : detail);
    }

    /** Returns the recorded refusals, most recent first. */
    public List<RefusalLine<Refusal>> refusals() {
        return refusals.refusals();
    }

    /** Returns the usage of each key by its label. */
    public Map<String, KeyUse> keys() {
        synchronized (lock) {
            return new TreeMap<>(keys);
        }
    }

    /** Returns the label of a refusal in counters and logs, for example {@code wrong-password}. */
    public static String word(Refusal reason) {
        return reason.name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
    }
}

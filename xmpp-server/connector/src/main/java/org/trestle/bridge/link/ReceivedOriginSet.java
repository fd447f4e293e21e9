package org.trestle.bridge.link;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import io.netty.util.collection.LongObjectHashMap;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.connector.SequenceId;

/**
 * Remembers the origins of the latest stanzas for a component, over all its connections, so that a stanza that the
 * cluster resends is recognized. It keeps 64-bit hashes in two generations. Of older stanzas it keeps only each sender's highest
 * number, which suffices because a sender's stanzas arrive in order. Both take at most 10 MiB.
 */
final class ReceivedOriginSet {
    private static final Logger log = LoggerFactory.getLogger(ReceivedOriginSet.class);

    /** The number of origins that are remembered at least. */
    static final int GENERATION_SIZE = 130_000;

    private static final int MAX_SENDERS = 30_000;

    /** No node resends a stanza this late. A sender that was idle for longer may have a number that has wrapped around. */
    private static final long RESEND_WINDOW_NANOS = Duration.ofMinutes(5).toNanos();

    /** A sender's highest numbers. Zero stands for none, because no stanza has that number. */
    private static final class Sender {
        int highest;
        int beforeCurrentGeneration;
        int forgotten;
        int generation;
        long lastNanos;
    }

    private final LongSupplier nanos;
    private final BoundedMap<Long, Sender> senders = BoundedMap.lru(MAX_SENDERS);
    private LongObjectHashMap<Boolean> current = new LongObjectHashMap<>();
    private LongObjectHashMap<Boolean> previous = new LongObjectHashMap<>();
    private int generation;
    private boolean hasWarned;

    ReceivedOriginSet(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Records an origin, which is a sequence ID, a slash and a number, and returns whether it is new. */
    boolean add(String origin) {
        long hash = hash(origin);
        if (previous.containsKey(hash) || current.containsKey(hash) || !recordNumber(origin)) {
            return false;
        }
        current.put(hash, Boolean.TRUE);
        if (current.size() >= GENERATION_SIZE) {
            previous = current;
            current = new LongObjectHashMap<>();
            generation++;
            hasWarned = false;
        }
        return true;
    }

    /** Returns false if a stanza of the same sender with this or a later number is older than both generations. */
    private boolean recordNumber(String origin) {
        int slash = origin.lastIndexOf('/');
        Integer number = Ints.tryParse(origin.substring(slash + 1));
        if (slash < 0 || number == null) {
            return true;
        }
        Sender sender = sender(hash(origin.substring(0, slash)));
        if (sender.generation != generation) {
            sender.forgotten = generation - sender.generation == 1 ? sender.beforeCurrentGeneration : sender.highest;
            sender.beforeCurrentGeneration = sender.highest;
            sender.generation = generation;
        }
        if (sender.forgotten != 0 && number - sender.forgotten <= 0) {
            if (number != sender.forgotten && new SequenceId(origin.substring(0, slash)).isOfRefusals()) {
                warn("delivering errors for old stanzas, which may be duplicates");
                return true;
            }
            if (number != sender.forgotten) {
                warn(
                        "discarding stanzas as duplicates by their numbers alone, because later ones of their senders arrived long ago");
            }
            return false;
        }
        if (sender.highest == 0 || number - sender.highest > 0) {
            sender.highest = number;
        }
        sender.lastNanos = nanos.getAsLong();
        return true;
    }

    private Sender sender(long key) {
        Sender sender = senders.get(key);
        if (sender != null && isRecent(sender)) {
            return sender;
        }
        Sender evicted = sender == null ? senders.nextEviction() : null;
        if (evicted != null && isRecent(evicted)) {
            warn("more than " + MAX_SENDERS + " senders are active, so a failover may repeat old stanzas");
        }
        Sender added = new Sender();
        senders.put(key, added);
        return added;
    }

    private boolean isRecent(Sender sender) {
        return nanos.getAsLong() - sender.lastNanos < RESEND_WINDOW_NANOS;
    }

    private void warn(String problem) {
        if (!hasWarned) {
            hasWarned = true;
            log.warn("{}; spread the traffic over more components", problem);
        }
    }

    private static long hash(String text) {
        return Hashing.sipHash24().hashUnencodedChars(text).asLong();
    }
}

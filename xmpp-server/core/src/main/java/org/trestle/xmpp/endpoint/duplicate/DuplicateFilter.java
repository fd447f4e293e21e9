package org.trestle.xmpp.endpoint.duplicate;

import io.netty.buffer.ByteBuf;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilterEntry.Kind;

/**
 * Detects duplicate stanzas for one recipient by their senders' sequence numbers. After a node fails, its in-flight
 * stanzas are resent by senders that cannot know whether they had arrived.
 *
 * <p>The filter records the numbers that have arrived, and infers nothing from their order, so it does not mistake a late
 * stanza for a duplicate. Its memory is limited, but it knows which numbers of a sender it {@linkplain #hasForgotten has
 * forgotten}.
 *
 * <p>An offline or rerouted message keeps its number. An error carries the number of the stanza that it refuses, so a later copy of that
 * stanza is dropped. The numbers take at most 512 KiB for all senders, and the highest number of 24,576 further senders is kept.
 */
public final class DuplicateFilter {
    /** The number of senders that are tracked. The least recently used one joins the {@link EvictedSenders}. */
    static final int MAX_SENDERS = 10_000;

    /** The heap that all senders' numbers may take, beyond each sender's allowance, before the older ones are forgotten. */
    static final int MAX_NUMBER_BYTES = 512 << 10;

    private static final int ALLOWANCE_BYTES = 2 * ReceivedNumbers.MIN_BLOCKS * Long.BYTES;

    /** The heap that one sender takes besides its numbers: its name, the map entry and the object headers. */
    private static final int SENDER_BYTES = 160;

    // These are the ints of the entries of Kind.DETAIL. A sender's details precede its entry, and END is the last one.
    private static final int END = 0;
    private static final int BLOCK = 1;
    private static final int FORGOTTEN_RANGE = 2;
    private static final int PRESUMED_RANGE = 3;

    /** The long of this entry is the number of the following ones, each with an evicted sender's highest number and hash. */
    private static final int EVICTED = 4;

    private static final int MAX_INHERITED_SENDERS = 256;

    private final Map<String, ReceivedNumbers> bySender = BoundedMap.lru(MAX_SENDERS);

    /** The highest numbers that the recipient's predecessors have received, until a higher one arrives here. */
    private Map<String, Integer> inherited = Map.of();

    private final EvictedSenders evicted = new EvictedSenders();
    private long numberBytes;

    /** Records a sequence number. Errors come from different recipients, so they are never late. */
    public Arrival record(String sender, int number) {
        ReceivedNumbers numbers = numbersOf(sender);
        boolean isLate = numbers != null && number - numbers.highest() < 0 && !StanzaOrigin.isOfRefusal(sender);
        boolean isForgotten = isLate && hasForgotten(sender, number);
        if (!isNew(sender, number)) {
            return Arrival.DUPLICATE;
        }
        if (isForgotten) {
            return Arrival.UNKNOWN;
        }
        return isLate || inherited.containsKey(sender) ? Arrival.LATE : Arrival.IN_ORDER;
    }

    /** Returns the highest numbers of the most recent senders, including the inherited ones. */
    public Map<String, Integer> highestNumbers() {
        Map<String, Integer> highest = BoundedMap.lru(MAX_INHERITED_SENDERS);
        highest.putAll(inherited);
        bySender.forEach((sender, numbers) -> {
            if (!StanzaOrigin.isOfRefusal(sender)) {
                highest.putIfAbsent(sender, numbers.highest());
            }
        });
        return highest;
    }

    /**
     * Treats the stanzas up to a predecessor's {@link #highestNumbers} as late. They are no duplicates, because its client
     * may not have read them. Returns whether the filter has changed.
     */
    public boolean inherit(Map<String, Integer> highest) {
        boolean hasChanged = false;
        for (Map.Entry<String, Integer> each : highest.entrySet()) {
            ReceivedNumbers own = bySender.get(each.getKey());
            Integer known = inherited.get(each.getKey());
            if ((own == null || each.getValue() - own.highest() > 0)
                    && (known == null || each.getValue() - known > 0)) {
                inherited = inherited.isEmpty() ? BoundedMap.lru(MAX_INHERITED_SENDERS) : inherited;
                inherited.put(each.getKey(), each.getValue());
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    /** Records a sequence number, and returns false if it is known to be a duplicate. */
    public boolean isNew(String sender, int number) {
        Integer ofPredecessor = inherited.get(sender);
        if (ofPredecessor != null && number - ofPredecessor > 0) {
            inherited.remove(sender);
        }
        ReceivedNumbers numbers = numbersOf(sender);
        if (numbers == null) {
            numbers = new ReceivedNumbers();
            put(sender, numbers);
        } else if (numbers.presumesReceived() && numbers.hasForgotten(number)) {
            return false;
        }
        numberBytes -= numbers.footprint();
        boolean isNew = numbers.add(number);
        numberBytes += numbers.footprint();
        if (numberBytes > MAX_NUMBER_BYTES + (long) bySender.size() * ALLOWANCE_BYTES) {
            shrink();
        }
        return isNew;
    }

    /** Returns whether a sequence number is known to have been received, without recording it. */
    public boolean contains(String sender, int number) {
        ReceivedNumbers numbers = bySender.get(sender);
        return numbers != null && numbers.contains(number);
    }

    /** Returns whether a sequence number is so old that {@link #isNew} would accept it even if it were a duplicate. */
    public boolean hasForgotten(String sender, int number) {
        ReceivedNumbers numbers = numbersOf(sender);
        return numbers != null && !numbers.presumesReceived() && numbers.hasForgotten(number);
    }

    /**
     * Returns whether the filter cannot tell this sender from a recent one that it has forgotten entirely. The caller must then treat the stanza
     * as {@link Arrival#UNKNOWN} without recording it, because the sender's next stanza may be a duplicate too.
     */
    public boolean mayHaveForgottenSender(String sender, long nanos) {
        return evicted.hasDiscardedRecentSender(nanos) && numbersOf(sender) == null;
    }

    /** Returns an estimate of the heap that the filter holds, in bytes. */
    public long footprint() {
        return ((long) bySender.size() + inherited.size()) * SENDER_BYTES + numberBytes + evicted.footprint();
    }

    /** Frees memory by forgetting the older numbers, and all but the most recently used senders. */
    public void trim(int senders) {
        evictBeyond(senders);
        shrink();
    }

    /** Returns a sender's numbers, and tracks it again if it was evicted. */
    private @Nullable ReceivedNumbers numbersOf(String sender) {
        ReceivedNumbers numbers = bySender.get(sender);
        if (numbers != null) {
            return numbers;
        }
        evicted.remove(sender).ifPresent(highest -> put(sender, ReceivedNumbers.knowingOnly(highest)));
        return bySender.get(sender);
    }

    private void put(String sender, ReceivedNumbers numbers) {
        evictBeyond(MAX_SENDERS - 1); // The map would evict a sender without updating the footprint.
        bySender.put(sender, numbers);
        numberBytes += numbers.footprint();
    }

    private void evictBeyond(int senders) {
        while (bySender.size() > senders) {
            Iterator<Map.Entry<String, ReceivedNumbers>> oldestFirst =
                    bySender.entrySet().iterator();
            Map.Entry<String, ReceivedNumbers> oldest = oldestFirst.next();
            numberBytes -= oldest.getValue().footprint();
            evicted.add(
                    EvictedSenders.hashOf(oldest.getKey()), oldest.getValue().highest());
            oldestFirst.remove();
        }
    }

    private void shrink() {
        numberBytes = 0;
        for (ReceivedNumbers numbers : bySender.values()) {
            numbers.shrink();
            numberBytes += numbers.footprint();
        }
    }

    public void write(ByteBuf out) {
        long entries = inherited.size()
                + (evicted.size() == 0 ? 0 : evicted.size() + 1L)
                + bySender.values().stream()
                        .mapToLong(numbers -> numbers.blockCount() + 2L)
                        .sum();
        if (entries == 0) {
            StanzaCodec.number(out, 0);
            return;
        }
        StanzaCodec.number(out, entries + 1);
        bySender.forEach((sender, numbers) -> {
            for (int i = 0; i < numbers.blockCount(); i++) {
                writeDetail(out, BLOCK, numbers.block(i));
            }
            writeDetail(out, numbers.presumesReceived() ? PRESUMED_RANGE : FORGOTTEN_RANGE, numbers.forgottenRange());
            new DuplicateFilterEntry(Kind.SENDER, sender, numbers.highest(), 0).write(out);
        });
        inherited.forEach((sender, highest) -> new DuplicateFilterEntry(Kind.INHERITED, sender, highest, 0).write(out));
        if (evicted.size() > 0) {
            writeDetail(out, EVICTED, evicted.size());
            for (int i = 0; i < evicted.size(); i++) {
                writeDetail(out, evicted.highest(i), evicted.hash(i));
            }
        }
        writeDetail(out, END, 0);
    }

    private static void writeDetail(ByteBuf out, int first, long second) {
        new DuplicateFilterEntry(Kind.DETAIL, "", first, second).write(out);
    }

    public static DuplicateFilter read(ByteBuf in) {
        DuplicateFilter filter = new DuplicateFilter();
        LongStream.Builder blocks = LongStream.builder();
        ReceivedNumbers exact = null;
        long evictedLeft = 0;
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            DuplicateFilterEntry entry = DuplicateFilterEntry.read(in, exact != null);
            String sender = entry.sender();
            int first = entry.first();
            long second = entry.second();
            if (evictedLeft > 0) {
                evictedLeft--;
                filter.evicted.add(second, first);
            } else if (entry.kind() == Kind.INHERITED) {
                filter.inherit(Map.of(sender, first));
            } else if (entry.kind() == Kind.SENDER) {
                filter.put(sender, Objects.requireNonNull(exact, "the numbers of a sender"));
                exact = null;
            } else if (first == EVICTED) {
                evictedLeft = second;
            } else if (first == BLOCK) {
                blocks.add(second);
            } else if (first == FORGOTTEN_RANGE || first == PRESUMED_RANGE) {
                exact = ReceivedNumbers.of(blocks.build().toArray(), second, first == PRESUMED_RANGE);
                blocks = LongStream.builder();
            }
        }
        return filter;
    }
}

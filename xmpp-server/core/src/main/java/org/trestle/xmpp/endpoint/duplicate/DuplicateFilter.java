package org.trestle.xmpp.endpoint.duplicate;

import io.netty.buffer.ByteBuf;
import java.util.Iterator;
import java.util.Map;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * Detects duplicate stanzas for one recipient by their senders' sequence numbers. After a node fails, its in-flight
 * stanzas are resent by senders that cannot know whether they had arrived. Sequence numbers wrap around, so they are
 * compared by subtraction.
 */
public final class DuplicateFilter {
    /** The number of senders that are tracked. The least recently used one is evicted. */
    private static final int MAX_SENDERS = 1_000;
    /**
     * The size of the sliding window: the filter records, for this many sequence numbers below a sender's highest one,
     * whether each was received.
     */
    private static final int WINDOW = Long.SIZE;

    /**
     * The heap, in bytes, that the filter uses for one sender: the sender's name, the bitmap of received sequence
     * numbers and the map entry.
     */
    private static final int SENDER_BYTES = 144;

    private static final class Window {
        int last;
        /**
         * A bitmap of the recently received sequence numbers below the highest one, {@code last}. Bit i is set if the
         * number {@code last - 1 - i} was received.
         */
        long receivedBits;
    }

    private final Map<String, Window> bySender = BoundedMap.lru(MAX_SENDERS);

    private final boolean olderIsNew;

    /** Creates a filter that treats a sequence number as a duplicate if it is too old for the sliding window. */
    public DuplicateFilter() {
        this(false);
    }

    /**
     * @param olderIsNew whether a sequence number that is too old for the sliding window is treated as new rather than
     *     as a duplicate
     */
    public DuplicateFilter(boolean olderIsNew) {
        this.olderIsNew = olderIsNew;
    }

    /** Records a sequence number and returns whether it was seen for the first time. */
    public boolean isNew(String sender, int number) {
        Window window = bySender.get(sender);
        if (window == null) {
            window = new Window();
            window.last = number;
            bySender.put(sender, window);
            return true;
        }
        int ahead = number - window.last;
        if (ahead > 0) {
            window.receivedBits =
                    ahead > WINDOW ? 0 : (ahead == WINDOW ? 0 : window.receivedBits << ahead) | (1L << (ahead - 1));
            window.last = number;
            return true;
        }
        if (ahead == 0) {
            return false;
        }
        if (-ahead > WINDOW) {
            // Errors come from different recipients, so they are in no particular order.
            return olderIsNew || StanzaOrigin.isOfRefusal(sender);
        }
        long bit = 1L << (-ahead - 1);
        boolean isNew = (window.receivedBits & bit) == 0;
        window.receivedBits |= bit;
        return isNew;
    }

    /**
     * Returns whether a sequence number is known to have been received, without recording it. Unlike {@link #isNew}, this
     * never mistakes a late stanza for a duplicate, because a number that is too old for the sliding window is unknown.
     */
    public boolean contains(String sender, int number) {
        Window window = bySender.get(sender);
        if (window == null) {
            return false;
        }
        int behind = window.last - number;
        return behind == 0 || (behind > 0 && behind <= WINDOW && (window.receivedBits & (1L << (behind - 1))) != 0);
    }

    /** Returns an estimate of the heap that the filter holds, in bytes. */
    public long footprint() {
        return (long) bySender.size() * SENDER_BYTES;
    }

    /** Reduces the filter to the given number of senders, by discarding those that were least recently used. */
    public void trim(int senders) {
        Iterator<String> oldestFirst = bySender.keySet().iterator();
        while (bySender.size() > senders) {
            oldestFirst.next();
            oldestFirst.remove();
        }
    }

    public void write(ByteBuf out) {
        StanzaCodec.number(out, bySender.size());
        bySender.forEach((sender, window) -> {
            StanzaCodec.text(out, sender);
            out.writeInt(window.last).writeLong(window.receivedBits);
        });
    }

    public static DuplicateFilter read(ByteBuf in) {
        DuplicateFilter filter = new DuplicateFilter();
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            String sender = StanzaCodec.text(in);
            Window window = new Window();
            window.last = in.readInt();
            window.receivedBits = in.readLong();
            filter.bySender.put(sender, window);
        }
        return filter;
    }
}

package org.trestle.xmpp.endpoint.duplicate;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * The stanzas that a session has received and that may not be settled yet. The session's next node replays them with their
 * sequence numbers, and reports them all as handled. A client therefore never resends a stanza that may have had an effect, and
 * nothing depends on which stanzas it resends. A position is the count of XEP-0198 that acknowledges a stanza. Positions and
 * sequence numbers wrap around. This class is not thread-safe.
 */
public final class ReplayJournal {
    private static final long MAX_BYTES = 1 << 20;
    private static final long MAX_SERVICE_BYTES = 8 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 48;
    private static final byte[] NO_STANZA = new byte[0];

    /** A move skips this many numbers, which the previous node may have used while it had no standby. */
    private static final int SKIPPED_NUMBERS = 1 << 12;

    /** One position of the stream. */
    public static final class Entry {
        private final int position;
        private final int number;
        private final byte[] encoded;

        private Entry(int position, int number, byte[] encoded) {
            this.position = position;
            this.number = number;
            this.encoded = encoded;
        }

        public int number() {
            return number;
        }

        /** Returns null if nothing is left to do at this position. */
        public @Nullable Stanza stanza() {
            return encoded.length == 0 ? null : decode(encoded);
        }

        private void write(ByteBuf out) {
            writeBytes(out.writeInt(position).writeInt(number), encoded);
        }
    }

    private Deque<Entry> entries = new ArrayDeque<>(0);

    /** The difference between the number of a new stanza and its position. */
    private int offset;

    private long bytes;

    /** @param offset the difference between the number of the next stanza and its position */
    public ReplayJournal(int offset) {
        this.offset = offset;
    }

    /** Returns the number of a new stanza at this position. It is never 0, which stands for no number. */
    public int newNumberAt(int position) {
        return position + offset == 0 ? 1 : position + offset;
    }

    /** @param stanza null if the stream has answered the stanza by itself */
    public void add(@Nullable Stanza stanza, int position) {
        append(new Entry(position, newNumberAt(position), stanza == null ? NO_STANZA : encode(stanza)));
    }

    private void append(Entry entry) {
        entries.add(entry);
        bytes += ENTRY_OVERHEAD_BYTES + entry.encoded.length;
    }

    /** Returns the entries in their order. Their positions are consecutive. */
    public List<Entry> entries() {
        return List.copyOf(entries);
    }

    /** Forgets the stanzas up to a position, because they are settled. */
    public void acknowledge(int position) {
        while (!entries.isEmpty() && entries.element().position - position <= 0) {
            bytes -= ENTRY_OVERHEAD_BYTES + entries.remove().encoded.length;
            if (entries.isEmpty()) {
                entries = new ArrayDeque<>(0); // A deque never frees the array of a burst.
            }
        }
    }

    /**
     * Adds the one message that the log may have accepted before the standby. Returns false if the log has an even later one.
     * The session's node has then continued without its standby, and nobody knows which stanzas have had an effect.
     *
     * @param settled the position up to which stanzas are settled
     * @param committed the number of the session's last message in the log, or 0 if there is none
     */
    public boolean reconcileWithLog(int settled, int committed) {
        acknowledge(settled);
        int next = (entries.isEmpty() ? settled : entries.getLast().position) + 1;
        if (committed == newNumberAt(next)) {
            add(null, next);
        }
        return committed == 0 || committed - newNumberAt(next) <= 0;
    }

    /** Continues the session on another node, which knows that the stanzas up to this position are settled. */
    public void continueAfter(int position) {
        acknowledge(position);
        offset += SKIPPED_NUMBERS;
    }

    /** Returns whether the stream must stop reading until stanzas have been acknowledged. */
    public boolean isFull(boolean isService) {
        return bytes >= (isService ? MAX_SERVICE_BYTES : MAX_BYTES);
    }

    public long footprint() {
        return bytes;
    }

    /** Encodes the latest addition, which {@link #applyAdded} repeats on a replica. */
    public void writeAdded(ByteBuf out) {
        entries.getLast().write(out);
    }

    public void applyAdded(ByteBuf in) {
        append(new Entry(in.readInt(), in.readInt(), readBytes(in)));
    }

    public void write(ByteBuf out) {
        StanzaCodec.number(out.writeInt(offset), entries.size());
        entries.forEach(each -> each.write(out));
        StanzaCodec.number(out, 0); // Release 1.7.0 reads a number of marks here.
    }

    public static ReplayJournal read(ByteBuf in) {
        ReplayJournal journal = new ReplayJournal(in.readInt());
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            journal.applyAdded(in);
        }
        StanzaCodec.number(in); // The number of marks is always 0.
        return journal;
    }

    private static byte[] encode(Stanza stanza) {
        ByteBuf out = Unpooled.buffer(stanza.payload().length + 192);
        StanzaCodec.write(out, stanza);
        return ByteBufUtil.getBytes(out);
    }

    private static Stanza decode(byte[] encoded) {
        return StanzaCodec.read(Unpooled.wrappedBuffer(encoded));
    }

    private static void writeBytes(ByteBuf out, byte[] encoded) {
        StanzaCodec.number(out, encoded.length);
        out.writeBytes(encoded);
    }

    private static byte[] readBytes(ByteBuf in) {
        return ByteBufUtil.getBytes(in.readSlice(Math.toIntExact(StanzaCodec.number(in))));
    }
}

package org.trestle.xmpp.endpoint.duplicate;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * Gives a stream's inbound stanzas their sequence numbers, so that two stanzas share a number only if they are the same
 * stanza. A position in the stream cannot ensure that, because a peer that resumes may resend all of its unacknowledged
 * stanzas, some of them or none (XEP-0198 5).
 *
 * <p>The journal has a fingerprint of each unacknowledged stanza, which must reach the standby before the stanza takes
 * effect. After a move, a stanza with one of these fingerprints gets the number of its first copy, and any other stanza
 * gets an unused number. Streams from other servers have this journal, and sessions have a {@link ReplayJournal}. This class is
 * not thread-safe.
 *
 * <p>An entry is forgotten when the peer passes it over, or resends nothing for a minute. A node that resumes the stream also asks the others
 * which of its stanzas they have refused, and does not deliver those.
 */
public final class InboundJournal {
    /** The size at which the stream must stop reading until stanzas have been acknowledged. */
    private static final int MAX_ENTRIES = 1 << 15;

    private static final int ENTRY_BYTES = 40;

    /** A move skips this many numbers, which the previous node may have used while it had no standby. */
    private static final int SKIPPED_NUMBERS = 1 << 12;

    /** The limit of stanzas that {@linkplain #mayPrecedeResends may precede resent ones}, each of which costs a search. */
    private static final int MAX_INTERPOSED_STANZAS = 256;

    /** A peer resends at once. After this much silence, a stanza that equals an earlier one is a new one. */
    private static final long RESEND_TIMEOUT_NANOS = Duration.ofMinutes(1).toNanos();

    private static final ElementFilter DELAY_STAMPS = new ElementFilter(
            List.of("delay", "x"),
            element -> element.is("delay", "urn:xmpp:delay") || element.is("x", "jabber:x:delay"));

    private record Entry(int position, int number, long fingerprint) {
        void write(ByteBuf out) {
            out.writeInt(position).writeInt(number).writeLong(fingerprint);
        }

        static Entry read(ByteBuf in) {
            return new Entry(in.readInt(), in.readInt(), in.readLong());
        }
    }

    /** The unacknowledged stanzas since the last move. */
    private Deque<Entry> received = new ArrayDeque<>(0);

    /** The stanzas from before that move which the peer may still resend, oldest first. */
    private final Deque<Entry> expected = new ArrayDeque<>(0);

    /** The difference between the number of a new stanza and its position. */
    private int offset;

    private int interposed;
    private long lastResendNanos;

    /** @param uncounted the number of stanzas that the stream has received before position 1 */
    public InboundJournal(int uncounted) {
        offset = uncounted;
    }

    /** Returns the number of a new stanza at this position. It is never 0, which stands for no number. */
    public int newNumberAt(int position) {
        return position + offset == 0 ? 1 : position + offset;
    }

    /** Records a stanza. Returns the number of its first copy if it is resent, and otherwise 0. */
    public int add(Stanza stanza, int position, long nanos) {
        long fingerprint = fingerprintOf(stanza);
        int original = expected.isEmpty() ? 0 : findOriginal(stanza, fingerprint, nanos);
        received.add(new Entry(position, original == 0 ? newNumberAt(position) : original, fingerprint));
        return original;
    }

    /**
     * Archives and rooms take any number below a sender's highest for a duplicate. An expected stanza therefore loses
     * its number as soon as the peer has passed it over.
     */
    private int findOriginal(Stanza stanza, long fingerprint, long nanos) {
        if (nanos - lastResendNanos > RESEND_TIMEOUT_NANOS) {
            expected.clear();
        } else if (mayPrecedeResends(stanza)
                && expected.stream().noneMatch(each -> each.fingerprint == fingerprint)
                && ++interposed <= MAX_INTERPOSED_STANZAS) {
            return 0;
        }
        for (Entry next = expected.poll(); next != null; next = expected.poll()) {
            if (next.fingerprint == fingerprint) {
                lastResendNanos = nanos;
                return next.number;
            }
        }
        return 0;
    }

    /** Libraries send answers, their presence and requests to the server by themselves, also before they resend. */
    private static boolean mayPrecedeResends(Stanza stanza) {
        return stanza instanceof Iq iq ? !iq.isRequest() || !(iq.to() instanceof FullJid) : stanza.to() == null;
    }

    /** Ignores delay stamps (XEP-0203), which some libraries add when they resend. */
    private static long fingerprintOf(Stanza stanza) {
        Hasher hasher = Hashing.murmur3_128().newHasher();
        for (Object field : new Object[] {stanza.name(), stanza.typeText(), stanza.from(), stanza.to(), stanza.id()}) {
            hasher.putUnencodedChars(Objects.toString(field, "")).putChar('\0');
        }
        return hasher.putBytes(DELAY_STAMPS.removeFrom(stanza.content()).bytes())
                .hash()
                .asLong();
    }

    /** Forgets the stanzas up to a position, because they are settled. */
    public void acknowledge(int position) {
        while (!received.isEmpty() && received.element().position - position <= 0) {
            received.remove();
            if (received.isEmpty()) {
                received = new ArrayDeque<>(0); // A deque never frees the array of a burst.
            }
        }
    }

    /**
     * Continues the stream on another node, which knows that the stanzas up to {@code position} are settled. The journal may lack
     * entries up to the position {@code lastReceived}.
     */
    public void continueAfter(int position, int lastReceived) {
        acknowledge(position);
        offset += SKIPPED_NUMBERS + Math.max(0, lastReceived - position);
        while (!received.isEmpty()) {
            expected.addFirst(received.removeLast());
        }
    }

    /** Starts the time in which the peer resends, because it has just resumed. */
    public void onResumed(long nanos) {
        lastResendNanos = nanos;
    }

    /** Adds the stanzas that only another copy of this journal has, unless the stream has moved between the two. */
    public void fillGapsFrom(InboundJournal other) {
        if (offset != other.offset) {
            return;
        }
        TreeSet<Entry> all = new TreeSet<>((first, second) -> Integer.signum(first.position - second.position));
        all.addAll(received);
        all.addAll(other.received);
        received = new ArrayDeque<>(all);
    }

    /** Returns a journal that gives new stanzas the same numbers, and recognizes no earlier ones. */
    public InboundJournal withoutEntries() {
        return new InboundJournal(offset);
    }

    public boolean isFull() {
        return received.size() >= MAX_ENTRIES;
    }

    public long footprint() {
        return ((long) received.size() + expected.size()) * ENTRY_BYTES;
    }

    /** Encodes the latest addition, which {@link #applyAdded} repeats on a replica. */
    public void writeAdded(ByteBuf out) {
        received.getLast().write(out);
        StanzaCodec.number(out, expected.size());
    }

    public void applyAdded(ByteBuf in) {
        received.add(Entry.read(in));
        long stillExpected = StanzaCodec.number(in);
        while (expected.size() > stillExpected) {
            expected.remove();
        }
    }

    public void write(ByteBuf out) {
        out.writeInt(offset);
        for (Deque<Entry> entries : List.of(received, expected)) {
            StanzaCodec.number(out, entries.size());
            entries.forEach(each -> each.write(out));
        }
    }

    public static InboundJournal read(ByteBuf in) {
        InboundJournal journal = new InboundJournal(in.readInt());
        for (Deque<Entry> entries : List.of(journal.received, journal.expected)) {
            for (long count = StanzaCodec.number(in); count > 0; count--) {
                entries.add(Entry.read(in));
            }
        }
        return journal;
    }
}

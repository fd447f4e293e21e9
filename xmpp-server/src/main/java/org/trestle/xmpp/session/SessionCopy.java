package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaBytes;

/**
 * The state from which another node can continue a session. The standby holds one replica per session and applies each
 * change as a replication record. This class is not thread-safe: code that shares an instance synchronizes on it.
 */
public final class SessionCopy {
    private static final int STATE = 2;
    private static final int SENT = 3;
    private static final int COUNTS = 4;
    private static final int PRESENT = 5;
    private static final int ABSENT = 6;

    // The heap of the objects around the bytes of a replica, of a queued stanza, and of a presence record.
    private static final int REPLICA_OVERHEAD_BYTES = 640;
    private static final int STANZA_OVERHEAD_BYTES = 32;
    private static final int PRESENT_OVERHEAD_BYTES = 152;

    /**
     * A sender whose available presence the client has received. {@code session} is empty if the sender is not a client
     * session.
     */
    public record Present(String jid, String session) {}

    /** A stanza that every node derives from the replicated log and delivers to its own sessions. */
    private record FromLog(long entry, int place, Stanza stanza, int sharedBytes) {
        boolean isAfter(long otherEntry, int otherPlace) {
            return entry > otherEntry || (entry == otherEntry && place > otherPlace);
        }
    }

    private final String address;
    private byte[] state;
    private int handled;
    private int acknowledged;
    private final Deque<byte[]> unacknowledged = new ArrayDeque<>(2);
    /** The size of the stanzas that are queued for the client. */
    private long bytes;

    /** The part of {@link #bytes} that another replica is charged for. */
    private long sharedBytes;

    private long presentBytes;
    private Heard heard;
    private final Set<Present> present = new LinkedHashSet<>(0);
    private final Deque<FromLog> fromLog = new ArrayDeque<>(1);
    private long entry;
    private int place;
    private boolean isTold = true;
    private int committed;

    SessionCopy(String address, SessionState state, int handled, int acknowledged, Heard heard, long entry, int place) {
        this(address, state.encode(), handled, acknowledged, heard, entry, place);
    }

    private SessionCopy(
            String address, byte[] state, int handled, int acknowledged, Heard heard, long entry, int place) {
        this.address = address;
        this.state = state;
        this.handled = handled;
        this.acknowledged = acknowledged;
        this.heard = heard;
        this.entry = entry;
        this.place = place;
    }

    /** Returns the full JID of the session. */
    public String address() {
        return address;
    }

    /** Returns an estimate of the heap that this replica holds, in bytes. */
    public long footprint() {
        return REPLICA_OVERHEAD_BYTES
                + address.length()
                + state.length
                + (bytes - sharedBytes)
                + (long) unacknowledged.size() * STANZA_OVERHEAD_BYTES
                + heard.footprint()
                + presentBytes;
    }

    private void present(boolean available, Present who) {
        if (available ? present.add(who) : present.remove(who)) {
            int size = PRESENT_OVERHEAD_BYTES + who.jid.length() + who.session.length();
            presentBytes += available ? size : -size;
        }
    }

    // Replication records, which the session's node writes and the standby applies.

    static void writeState(ByteBuf out, SessionState state) {
        out.writeByte(STATE);
        bytes(out, state.encode());
    }

    /**
     * Writes the record of an outbound stanza. {@code sender} and {@code number} identify it for {@link Heard};
     * {@code entry} and {@code place} are its position in the log, or 0 if it does not come from the log.
     */
    static void writeSent(ByteBuf out, String sender, int number, long entry, int place, Unacknowledged.Sent sent) {
        out.writeByte(SENT);
        StanzaBytes.text(out, sender);
        out.writeInt(number);
        StanzaBytes.number(out, entry);
        StanzaBytes.number(out, place);
        int length = out.writerIndex();
        out.writeInt(0);
        write(out, sent);
        out.setInt(length, out.writerIndex() - length - Integer.BYTES);
    }

    static void writeCounts(ByteBuf out, int handled, int acknowledged) {
        out.writeByte(COUNTS).writeInt(handled).writeInt(acknowledged);
    }

    static void writePresence(ByteBuf out, boolean available, Present who) {
        out.writeByte(available ? PRESENT : ABSENT);
        StanzaBytes.text(out, who.jid);
        StanzaBytes.text(out, who.session);
    }

    /** Applies the next replication record in the buffer. */
    public void hear(ByteBuf in) {
        int kind = in.readByte();
        switch (kind) {
            case STATE -> state = bytes(in);
            case SENT -> {
                String sender = StanzaBytes.text(in);
                int number = in.readInt();
                if (!sender.isEmpty()) {
                    heard.isNew(sender, number);
                }
                said(StanzaBytes.number(in), (int) StanzaBytes.number(in));
                byte[] sent = new byte[in.readInt()];
                in.readBytes(sent);
                unacknowledged.add(sent);
                bytes += sent.length;
            }
            case COUNTS -> {
                handled = in.readInt();
                acknowledge(in.readInt());
            }
            case PRESENT -> present(true, new Present(StanzaBytes.text(in), StanzaBytes.text(in)));
            case ABSENT -> present(false, new Present(StanzaBytes.text(in), StanzaBytes.text(in)));
            default -> throw new IllegalArgumentException("unknown replication record type " + kind);
        }
    }

    private void acknowledge(int count) {
        for (int fresh = count - acknowledged; fresh > 0 && !unacknowledged.isEmpty(); fresh--) {
            bytes -= unacknowledged.remove().length;
        }
        acknowledged = count;
    }

    // Stanzas from the replicated log.

    private void said(long newEntry, int newPlace) {
        if (newEntry != 0) {
            entry = newEntry;
            place = newPlace;
            while (!fromLog.isEmpty() && !fromLog.element().isAfter(entry, place)) {
                FromLog sent = fromLog.remove();
                bytes -= sent.stanza.footprint();
                sharedBytes -= sent.sharedBytes;
            }
        }
    }

    /**
     * Queues a stanza that the log has produced for the session. It is removed when the session's node reports having
     * sent it, so whatever remains after that node fails was never sent.
     *
     * @param shared whether another replica holds the same payload and is charged for it
     * @return false if the stanzas queued for the client exceed the limits
     */
    public boolean tell(Stanza stanza, long newEntry, int newPlace, boolean shared, ManagementLimits limits) {
        FromLog said = new FromLog(newEntry, newPlace, stanza, shared ? stanza.payload().length : 0);
        if (isTold && said.isAfter(entry, place)) {
            fromLog.add(said);
            bytes += stanza.footprint();
            sharedBytes += said.sharedBytes;
        }
        return fromLog.size() + unacknowledged.size() <= limits.stanzas() && bytes <= limits.bytes();
    }

    /** Stops queuing stanzas from the log, because the session's new node delivers them itself. */
    public void stopTelling() {
        isTold = false;
    }

    // Full snapshots.

    public void write(ByteBuf out) {
        StanzaBytes.text(out, address);
        bytes(out, state);
        out.writeInt(handled).writeInt(acknowledged);
        StanzaBytes.number(out, unacknowledged.size() + fromLog.size());
        unacknowledged.forEach(each -> bytes(out, each));
        for (FromLog each : fromLog) {
            ByteBuf sent = Unpooled.buffer(256);
            write(sent, Unacknowledged.Sent.fromLog(each.stanza));
            bytes(out, ByteBufUtil.getBytes(sent));
        }
        heard.write(out);
        StanzaBytes.number(out, present.size());
        for (Present each : present) {
            StanzaBytes.text(out, each.jid);
            StanzaBytes.text(out, each.session);
        }
        StanzaBytes.number(out, fromLog.isEmpty() ? entry : fromLog.getLast().entry);
        StanzaBytes.number(out, fromLog.isEmpty() ? place : fromLog.getLast().place);
    }

    /** Notes the sequence number of a room message of the client that is in the log; 0 stands for none. */
    public void committed(int number) {
        if (number != 0 && (committed == 0 || number - committed > 0)) {
            committed = number;
        }
    }

    int committed() {
        return committed;
    }

    /** Encodes the replica for the node that takes the session over. Earlier releases ignore the trailing sequence number. */
    public void writeForHandover(ByteBuf out) {
        write(out);
        out.writeInt(committed);
    }

    public static SessionCopy readHandover(ByteBuf in) {
        SessionCopy copy = read(in);
        copy.committed = in.readableBytes() >= Integer.BYTES ? in.readInt() : 0;
        return copy;
    }

    public static SessionCopy read(ByteBuf in) {
        String address = StanzaBytes.text(in);
        SessionCopy copy = new SessionCopy(address, bytes(in), in.readInt(), in.readInt(), new Heard(), 0, 0);
        for (long count = StanzaBytes.number(in); count > 0; count--) {
            byte[] sent = bytes(in);
            copy.unacknowledged.add(sent);
            copy.bytes += sent.length;
        }
        copy.heard = Heard.read(in);
        for (long count = StanzaBytes.number(in); count > 0; count--) {
            copy.present(true, new Present(StanzaBytes.text(in), StanzaBytes.text(in)));
        }
        copy.entry = StanzaBytes.number(in);
        copy.place = (int) StanzaBytes.number(in);
        return copy;
    }

    private static void write(ByteBuf out, Unacknowledged.Sent sent) {
        out.writeBoolean(sent.copy());
        StanzaBytes.number(out, Math.max(0, sent.at().toEpochMilli()));
        StanzaBytes.number(out, sent.position());
        StanzaBytes.write(out, sent.stanza());
    }

    private static Unacknowledged.Sent sent(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        boolean copy = in.readBoolean();
        Instant at = Instant.ofEpochMilli(StanzaBytes.number(in));
        long position = StanzaBytes.number(in);
        return new Unacknowledged.Sent(StanzaBytes.read(in), copy, at, position);
    }

    private static void bytes(ByteBuf out, byte[] bytes) {
        StanzaBytes.number(out, bytes.length);
        out.writeBytes(bytes);
    }

    private static byte[] bytes(ByteBuf in) {
        long length = StanzaBytes.number(in);
        if (length > in.readableBytes()) {
            throw new IllegalArgumentException("truncated session replica");
        }
        byte[] bytes = new byte[(int) length];
        in.readBytes(bytes);
        return bytes;
    }

    /** Returns a throwaway replica that consumes the records of an unknown session. */
    public static SessionCopy unknown() {
        return new SessionCopy("", new byte[0], 0, 0, new Heard(), 0, 0);
    }

    /** Reroutes the unacknowledged stanzas of a session that has ended without being resumed (XEP-0198 5). */
    public void undelivered(Switchboard switchboard, String session) {
        for (Unacknowledged.Sent sent : unacknowledged()) {
            switchboard.undelivered(sent.stanza(), sent.copy(), sent.at(), sent.position(), session);
        }
    }

    // Accessors for building a snapshot and restoring a session from it.

    SessionState state() {
        return SessionState.decode(state);
    }

    int handled() {
        return handled;
    }

    int acknowledged() {
        return acknowledged;
    }

    List<Unacknowledged.Sent> unacknowledged() {
        List<Unacknowledged.Sent> all = new ArrayList<>(unacknowledged.size());
        unacknowledged.forEach(each -> all.add(sent(each)));
        return all;
    }

    void add(Unacknowledged.Sent sent) {
        ByteBuf out = Unpooled.buffer(256);
        write(out, sent);
        unacknowledged.add(ByteBufUtil.getBytes(out));
    }

    void add(Set<Present> known) {
        present.addAll(known);
    }

    Heard heard() {
        return heard;
    }

    Set<Present> present() {
        return Set.copyOf(present);
    }

    long entry() {
        return entry;
    }

    int place() {
        return place;
    }
}

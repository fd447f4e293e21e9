package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaBytes;

/**
 * Encodes and decodes routing frames.
 *
 * <p>A stanza frame starts with three bytes: the version and frame type; the stanza's kind and type; and the
 * {@link Recipient}, the hop count and flags for the optional fields. Then follow to, from, the target endpoint, the
 * sender's session, the sequence number, the ID and the language. The unchanged payload fills the rest of the frame.
 * Strings and numbers are encoded by {@link StanzaBytes}. A tracked stanza is preceded by its queue ID (64 bits) and
 * position (32 bits).
 *
 * <p>The bits above the lower 32 of the sequence number hold the priority of the sender. Earlier releases ignore them.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of Recipient are part of the frame format.
final class FrameCodec {
    private static final int STANZA = 0x10;
    private static final int STOP = 0x11;
    private static final int GO_ON = 0x12;
    private static final int SEEN = 0x13;
    private static final int UNSEEN = 0x14;
    private static final int TRACKED = 0x15;
    private static final int WRITTEN = 0x16;
    private static final int OVER = 0x17;
    private static final int AWAY = 0x18;

    private static final int HAS_ID = 0x10;
    private static final int HAS_LANG = 0x20;
    private static final int HAS_SESSION = 0x40;
    private static final int HAS_NUMBER = 0x80;

    /** The priorities by their code on the wire, which starts at 1. */
    private static final List<Priority> PRIORITIES = List.of(Priority.ANONYMOUS, Priority.ACCOUNT, Priority.RESERVED);

    private FrameCodec() {}

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Carried carried) {
        return encode(allocator, carried, 0, 0);
    }

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Tracked tracked) {
        return encode(allocator, tracked.carried(), tracked.way(), tracked.number());
    }

    private static ByteBuf encode(ByteBufAllocator allocator, Frame.Carried carried, long way, int number) {
        Stanza stanza = carried.stanza();
        byte[] payload = stanza.payload();
        String to = text(stanza.to());
        String from = text(stanza.from());
        String id = stanza.id();
        String lang = stanza.lang();
        long priority = carried.sender() == null ? 0 : PRIORITIES.indexOf(carried.sender()) + 1;
        long numberAndPriority = priority << Integer.SIZE | Integer.toUnsignedLong(carried.number());
        ByteBuf out = allocator.buffer(payload.length + to.length() + from.length() + 96);
        if (way != 0) {
            out.writeByte(TRACKED).writeLong(way).writeInt(number);
        }
        out.writeByte(STANZA);
        out.writeByte(StanzaBytes.kindAndType(stanza));
        out.writeByte(carried.recipient().ordinal()
                | (carried.hops() << 2)
                | (id == null ? 0 : HAS_ID)
                | (lang == null ? 0 : HAS_LANG)
                | (carried.session().isEmpty() ? 0 : HAS_SESSION)
                | (numberAndPriority == 0 ? 0 : HAS_NUMBER));
        StanzaBytes.text(out, to);
        StanzaBytes.text(out, from);
        if (carried.recipient() != Recipient.ADDRESS) {
            String endpoint = carried.endpoint();
            StanzaBytes.text(out, endpoint == null ? "" : endpoint);
        }
        if (!carried.session().isEmpty()) {
            StanzaBytes.text(out, carried.session());
        }
        if (numberAndPriority != 0) {
            StanzaBytes.number(out, numberAndPriority);
        }
        if (id != null) {
            StanzaBytes.text(out, id);
        }
        if (lang != null) {
            StanzaBytes.text(out, lang);
        }
        return out.writeBytes(payload);
    }

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Flow flow) {
        ByteBuf out = allocator.buffer(128).writeByte(flow.on() ? GO_ON : STOP);
        StanzaBytes.text(out, flow.source().toString());
        StanzaBytes.text(out, flow.holder());
        return out;
    }

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Seen seen) {
        ByteBuf out = allocator.buffer(128).writeByte(seen.available() ? SEEN : UNSEEN);
        StanzaBytes.text(out, seen.from().jid().toString());
        StanzaBytes.text(out, seen.from().session());
        StanzaBytes.text(out, seen.to().toString());
        return out;
    }

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Written written) {
        ByteBuf out = allocator
                .buffer(1 + written.ways().size() * (Long.BYTES + Integer.BYTES))
                .writeByte(WRITTEN);
        written.ways().forEach((way, number) -> out.writeLong(way).writeInt(number));
        return out;
    }

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Over over) {
        ByteBuf out = allocator.buffer(64).writeByte(OVER);
        StanzaBytes.text(out, over.connection());
        return out;
    }

    static ByteBuf encode(ByteBufAllocator allocator, Frame.Away away) {
        ByteBuf out = allocator.buffer(64).writeByte(AWAY);
        StanzaBytes.text(out, away.domain());
        return out;
    }

    static boolean isStanza(ByteBuf in) {
        int kind = in.isReadable() ? in.getByte(in.readerIndex()) : 0;
        return kind == STANZA || kind == TRACKED;
    }

    /** @throws IllegalArgumentException when these bytes are not a frame of this version */
    static Frame decode(ByteBuf in) {
        try {
            int kind = in.readByte();
            return switch (kind) {
                case STANZA -> carried(in);
                case TRACKED -> {
                    long way = in.readLong();
                    int number = in.readInt();
                    if (in.readByte() != STANZA) {
                        throw new IllegalArgumentException("a tracked frame contains no stanza");
                    }
                    yield new Frame.Tracked(way, number, carried(in));
                }
                case WRITTEN -> {
                    Map<Long, Integer> ways = new HashMap<>();
                    while (in.isReadable()) {
                        ways.put(in.readLong(), in.readInt());
                    }
                    yield new Frame.Written(ways);
                }
                case OVER -> new Frame.Over(StanzaBytes.text(in));
                case AWAY -> new Frame.Away(StanzaBytes.text(in));
                case STOP, GO_ON -> new Frame.Flow(kind == GO_ON, Jid.of(StanzaBytes.text(in)), StanzaBytes.text(in));
                case SEEN, UNSEEN ->
                    new Frame.Seen(
                            kind == SEEN,
                            new Sender(Jid.of(StanzaBytes.text(in)), StanzaBytes.text(in)),
                            Jid.of(StanzaBytes.text(in)));
                default -> throw new IllegalArgumentException("frame of kind " + kind);
            };
        } catch (IndexOutOfBoundsException cut) {
            throw new IllegalArgumentException("frame is cut short", cut);
        }
    }

    private static Frame.Carried carried(ByteBuf in) {
        int kindAndType = in.readByte();
        int flags = in.readByte();
        Recipient recipient = Recipient.of(flags & 3);
        Jid to = Jid.of(StanzaBytes.text(in));
        Jid from = Jid.of(StanzaBytes.text(in));
        String endpoint = recipient == Recipient.ADDRESS ? null : StanzaBytes.text(in);
        String session = (flags & HAS_SESSION) == 0 ? "" : StanzaBytes.text(in);
        long numberAndPriority = (flags & HAS_NUMBER) == 0 ? 0 : StanzaBytes.number(in);
        int priority = (int) (numberAndPriority >>> Integer.SIZE) & 3;
        String id = (flags & HAS_ID) == 0 ? null : StanzaBytes.text(in);
        String lang = (flags & HAS_LANG) == 0 ? null : StanzaBytes.text(in);
        Stanza stanza = StanzaBytes.stanza(kindAndType, to, from, id, lang, StanzaBytes.rest(in));
        return new Frame.Carried(
                recipient,
                (flags >> 2) & 3,
                endpoint,
                session,
                (int) numberAndPriority,
                stanza,
                priority == 0 ? null : PRIORITIES.get(priority - 1));
    }

    private static String text(@Nullable Jid jid) {
        if (jid == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a sender and a recipient");
        }
        return jid.toString();
    }
}

package org.trestle.xmpp.route.bus;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.route.bus.Frame.PresenceSeen.Kind;

/**
 * Encodes and decodes routing frames.
 *
 * <p>A stanza frame starts with three bytes: the version and frame type; the stanza's kind and type; and the
 * {@link RecipientSelectionMode}, the hop count and flags for the optional fields. Then follow to, from, the target endpoint, the
 * sender's session, the sequence number, the ID and the language. The unchanged payload fills the rest of the frame.
 * Strings and numbers are encoded by {@link StanzaCodec}. A tracked stanza is preceded by its queue ID (64 bits) and
 * position (32 bits).
 *
 * <p>The bits above the lower 32 of the sequence number hold the priority of the sender, {@link #RESENT} and {@link #ACKNOWLEDGED}.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of RecipientSelectionMode are part of the frame format.
public final class FrameCodec {
    /** Precedes the session ID of {@link Kind#UNLISTED} presence, which has no frame type of its own. */
    private static final String UNLISTED_PREFIX = "*";

    private static final int HAS_ID = 0x10;
    private static final int HAS_LANG = 0x20;
    private static final int HAS_SESSION = 0x40;
    private static final int HAS_NUMBER = 0x80;
    private static final long RESENT = 1L << 34;
    private static final long ACKNOWLEDGED = 1L << 35;

    /**
     * The sender priorities in the order of their numeric codes in a frame. The first has code 1, and code 0 stands for
     * no priority.
     */
    private static final List<Priority> PRIORITIES = List.of(Priority.ANONYMOUS, Priority.ACCOUNT, Priority.RESERVED);

    private FrameCodec() {}

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.RoutedStanza routed) {
        return encode(allocator, routed, 0, 0);
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.Tracked tracked) {
        return encode(allocator, tracked.routed(), tracked.queueId(), tracked.number());
    }

    private static ByteBuf encode(ByteBufAllocator allocator, Frame.RoutedStanza routed, long queueId, int number) {
        Stanza stanza = routed.stanza();
        byte[] payload = stanza.payload();
        String to = text(stanza.to());
        String from = text(stanza.from());
        String id = stanza.id();
        String lang = stanza.lang();
        long priority = routed.sender() == null ? 0 : PRIORITIES.indexOf(routed.sender()) + 1;
        long numberAndPriority = priority << Integer.SIZE
                | Integer.toUnsignedLong(routed.number())
                | (routed.mayBeResent() ? RESENT : 0)
                | (routed.mayBeAcknowledged() ? ACKNOWLEDGED : 0);
        ByteBuf out = allocator.buffer(payload.length + to.length() + from.length() + 96);
        if (queueId != 0) {
            out.writeByte(FrameType.TRACKED).writeLong(queueId).writeInt(number);
        }
        out.writeByte(FrameType.STANZA);
        out.writeByte(StanzaCodec.kindAndType(stanza));
        out.writeByte(routed.recipient().ordinal()
                | (routed.hops() << 2)
                | (id == null ? 0 : HAS_ID)
                | (lang == null ? 0 : HAS_LANG)
                | (routed.session().isEmpty() ? 0 : HAS_SESSION)
                | (numberAndPriority == 0 ? 0 : HAS_NUMBER));
        StanzaCodec.text(out, to);
        StanzaCodec.text(out, from);
        if (routed.recipient() != RecipientSelectionMode.ADDRESS) {
            String endpoint = routed.endpoint();
            StanzaCodec.text(out, endpoint == null ? "" : endpoint);
        }
        if (!routed.session().isEmpty()) {
            StanzaCodec.text(out, routed.session());
        }
        if (numberAndPriority != 0) {
            StanzaCodec.number(out, numberAndPriority);
        }
        if (id != null) {
            StanzaCodec.text(out, id);
        }
        if (lang != null) {
            StanzaCodec.text(out, lang);
        }
        return out.writeBytes(payload);
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.FlowControl flow) {
        ByteBuf out = allocator.buffer(128).writeByte(flow.on() ? FrameType.RESUME : FrameType.PAUSE);
        StanzaCodec.text(out, flow.source().toString());
        StanzaCodec.text(out, flow.holder());
        return out;
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.PresenceSeen seen) {
        ByteBuf out = allocator
                .buffer(128)
                .writeByte(seen.available() ? FrameType.PRESENCE_AVAILABLE : FrameType.PRESENCE_UNAVAILABLE);
        StanzaCodec.text(out, seen.from().jid().toString());
        StanzaCodec.text(
                out,
                (seen.kind() == Kind.UNLISTED ? UNLISTED_PREFIX : "")
                        + seen.from().session());
        StanzaCodec.text(out, seen.to().toString());
        return out;
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.Receipts written) {
        ByteBuf out = allocator
                .buffer(1 + written.numbersByQueue().size() * (Long.BYTES + Integer.BYTES))
                .writeByte(FrameType.RECEIPTS);
        written.numbersByQueue()
                .forEach((queueId, number) -> out.writeLong(queueId).writeInt(number));
        return out;
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.Refusal refusal) {
        return allocator
                .buffer(1 + Long.BYTES + Integer.BYTES)
                .writeByte(FrameType.REFUSAL)
                .writeLong(refusal.queueId())
                .writeInt(refusal.number());
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.ConnectionClosed closed) {
        ByteBuf out = allocator.buffer(64).writeByte(FrameType.CONNECTION_CLOSED);
        StanzaCodec.text(out, closed.connection());
        return out;
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.ComponentDisconnected disconnected) {
        ByteBuf out = allocator.buffer(64).writeByte(FrameType.COMPONENT_DISCONNECTED);
        StanzaCodec.text(out, disconnected.domain());
        return out;
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.Broadcast broadcast) {
        ByteBuf out = allocator.buffer(broadcast.presence().footprint());
        out.writeByte(FrameType.BROADCAST).writeBoolean(broadcast.isRepeated());
        StanzaCodec.text(out, broadcast.session());
        StanzaCodec.write(out, broadcast.presence());
        return out;
    }

    public static ByteBuf encode(ByteBufAllocator allocator, Frame.BroadcastRequest request) {
        ByteBuf out = allocator.buffer(64).writeByte(FrameType.BROADCAST_REQUEST);
        StanzaCodec.text(out, request.session());
        return out;
    }

    public static boolean isStanza(ByteBuf in) {
        int kind = FrameType.of(in);
        return kind == FrameType.STANZA || kind == FrameType.TRACKED;
    }

    /**
     * Decodes a frame.
     *
     * @throws IllegalArgumentException when these bytes are not a frame of this version
     */
    public static Frame decode(ByteBuf in) {
        try {
            int kind = in.readByte();
            return switch (kind) {
                case FrameType.STANZA -> routed(in);
                case FrameType.TRACKED -> {
                    long queueId = in.readLong();
                    int number = in.readInt();
                    if (in.readByte() != FrameType.STANZA) {
                        throw new IllegalArgumentException("a tracked frame contains no stanza");
                    }
                    yield new Frame.Tracked(queueId, number, routed(in));
                }
                case FrameType.RECEIPTS -> {
                    Map<Long, Integer> numbersByQueue = new HashMap<>();
                    while (in.isReadable()) {
                        numbersByQueue.put(in.readLong(), in.readInt());
                    }
                    yield new Frame.Receipts(numbersByQueue);
                }
                case FrameType.REFUSAL -> new Frame.Refusal(in.readLong(), in.readInt());
                case FrameType.CONNECTION_CLOSED -> new Frame.ConnectionClosed(StanzaCodec.text(in));
                case FrameType.COMPONENT_DISCONNECTED -> new Frame.ComponentDisconnected(StanzaCodec.text(in));
                case FrameType.PAUSE, FrameType.RESUME ->
                    new Frame.FlowControl(kind == FrameType.RESUME, Jid.of(StanzaCodec.text(in)), StanzaCodec.text(in));
                case FrameType.PRESENCE_AVAILABLE, FrameType.PRESENCE_UNAVAILABLE ->
                    presenceSeen(kind == FrameType.PRESENCE_AVAILABLE, in);
                case FrameType.BROADCAST -> broadcast(in);
                case FrameType.BROADCAST_REQUEST -> new Frame.BroadcastRequest(StanzaCodec.text(in));
                default -> throw new IllegalArgumentException("unknown frame type " + kind);
            };
        } catch (IndexOutOfBoundsException truncated) {
            throw new IllegalArgumentException("the frame is truncated", truncated);
        }
    }

    private static Frame presenceSeen(boolean isAvailable, ByteBuf in) {
        Jid from = Jid.of(StanzaCodec.text(in));
        String marked = StanzaCodec.text(in);
        Kind kind = marked.startsWith(UNLISTED_PREFIX) ? Kind.UNLISTED : Kind.DELIVERED;
        String session = kind == Kind.UNLISTED ? marked.substring(UNLISTED_PREFIX.length()) : marked;
        return new Frame.PresenceSeen(
                kind, isAvailable, new PresenceSenderIdentity(from, session), Jid.of(StanzaCodec.text(in)));
    }

    private static Frame.Broadcast broadcast(ByteBuf in) {
        boolean isRepeated = in.readBoolean();
        String session = StanzaCodec.text(in);
        if (StanzaCodec.read(in) instanceof Presence presence && presence.from() instanceof FullJid) {
            return new Frame.Broadcast(session, isRepeated, presence);
        }
        throw new IllegalArgumentException("a broadcast frame contains no presence of a session");
    }

    private static Frame.RoutedStanza routed(ByteBuf in) {
        int kindAndType = in.readByte();
        int flags = in.readByte();
        RecipientSelectionMode recipient = RecipientSelectionMode.of(flags & 3);
        Jid to = Jid.of(StanzaCodec.text(in));
        Jid from = Jid.of(StanzaCodec.text(in));
        String endpoint = recipient == RecipientSelectionMode.ADDRESS ? null : StanzaCodec.text(in);
        String session = (flags & HAS_SESSION) == 0 ? "" : StanzaCodec.text(in);
        long numberAndPriority = (flags & HAS_NUMBER) == 0 ? 0 : StanzaCodec.number(in);
        int priority = (int) (numberAndPriority >>> Integer.SIZE) & 3;
        String id = (flags & HAS_ID) == 0 ? null : StanzaCodec.text(in);
        String lang = (flags & HAS_LANG) == 0 ? null : StanzaCodec.text(in);
        Stanza stanza = StanzaCodec.stanza(kindAndType, to, from, id, lang, StanzaCodec.rest(in));
        return new Frame.RoutedStanza(
                recipient,
                (flags >> 2) & 3,
                endpoint,
                session,
                (int) numberAndPriority,
                stanza,
                priority == 0 ? null : PRIORITIES.get(priority - 1),
                (numberAndPriority & RESENT) != 0,
                (numberAndPriority & ACKNOWLEDGED) != 0);
    }

    private static String text(@Nullable Jid jid) {
        if (jid == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a sender and a recipient");
        }
        return jid.toString();
    }
}

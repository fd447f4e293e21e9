package org.trestle.protocol.stanza;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.Varint;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.ContentNamespace;

/**
 * The binary encoding of stanzas between nodes. It consists of one byte for the stanza's kind and type, one byte of
 * flags that show which of ID, language, {@code to} and {@code from} follow, these strings, and finally the payload.
 * Numbers are varints with the lowest 7 bits first, and strings are prefixed with their length. Malformed input causes
 * an {@link IllegalArgumentException} or an {@link IndexOutOfBoundsException}.
 */
// The ordinals of the types are part of the encoding, so reordering them breaks compatibility with other releases.
@SuppressWarnings("EnumOrdinal")
public final class StanzaCodec {
    private static final int HAS_ID = 1;
    private static final int HAS_LANG = 2;
    private static final int HAS_TO = 4;
    private static final int HAS_FROM = 8;
    /** The maximum length of a string, which cannot exceed the size of a stanza. */
    private static final int MAX_TEXT_BYTES = 1 << 20;

    private static final Message.Type[] MESSAGE_TYPES = Message.Type.values();
    private static final Presence.Type[] PRESENCE_TYPES = Presence.Type.values();
    private static final Iq.Type[] IQ_TYPES = Iq.Type.values();

    private StanzaCodec() {}

    public static void write(ByteBuf out, Stanza stanza) {
        out.writeByte(kindAndType(stanza));
        out.writeByte((stanza.id() == null ? 0 : HAS_ID)
                | (stanza.lang() == null ? 0 : HAS_LANG)
                | (stanza.to() == null ? 0 : HAS_TO)
                | (stanza.from() == null ? 0 : HAS_FROM));
        optional(out, stanza.id());
        optional(out, stanza.lang());
        optional(out, stanza.to());
        optional(out, stanza.from());
        out.writeBytes(stanza.payload());
    }

    private static void optional(ByteBuf out, @Nullable Object text) {
        if (text != null) {
            text(out, text.toString());
        }
    }

    /** Decodes a stanza from all remaining bytes of {@code in}. */
    public static Stanza read(ByteBuf in) {
        int kindAndType = in.readByte();
        int flags = in.readByte();
        String id = (flags & HAS_ID) == 0 ? null : text(in);
        String lang = (flags & HAS_LANG) == 0 ? null : text(in);
        Jid to = (flags & HAS_TO) == 0 ? null : Jid.of(text(in));
        String fromText = (flags & HAS_FROM) == 0 ? null : text(in);
        Jid from = fromText == null ? null : Jid.parseWithEncodedTenant(fromText);
        Stanza stanza = stanza(kindAndType, to, from, id, lang, rest(in));
        if (fromText == null || from != null) {
            return stanza;
        }
        if (!stanza.isError()) {
            throw new IllegalArgumentException("the sender is not a JID");
        }
        return stanza.withFrom(DomainJid.malformed(fromText));
    }

    /** Returns a stanza that an earlier release may have accepted, with {@linkplain Payload#translated(byte[]) translated} content. */
    public static Stanza translated(Stanza stanza) {
        byte[] content = ContentNamespace.inherit(stanza.payload());
        return content.length == stanza.payload().length
                ? stanza
                : stanza(
                        kindAndType(stanza),
                        stanza.to(),
                        stanza.from(),
                        stanza.id(),
                        stanza.lang(),
                        Payload.of(content));
    }

    /** Reads the remaining bytes as a stanza's payload. */
    public static Payload rest(ByteBuf in) {
        byte[] bytes = new byte[in.readableBytes()];
        in.readBytes(bytes);
        return Payload.of(bytes);
    }

    public static int kindAndType(Stanza stanza) {
        return switch (stanza) {
            case Message message -> message.type().ordinal();
            case Presence presence -> (1 << 4) | presence.type().ordinal();
            case Iq iq -> (2 << 4) | iq.type().ordinal();
        };
    }

    public static Stanza stanza(
            int kindAndType,
            @Nullable Jid to,
            @Nullable Jid from,
            @Nullable String id,
            @Nullable String lang,
            Payload payload) {
        int type = kindAndType & 0xf;
        return switch (kindAndType >> 4) {
            case 0 -> new Message(MESSAGE_TYPES[type], to, from, id, lang, payload);
            case 1 -> new Presence(PRESENCE_TYPES[type], to, from, id, lang, payload);
            case 2 -> new Iq(IQ_TYPES[type], to, from, id == null ? "" : id, lang, payload);
            default -> throw new IllegalArgumentException("unknown stanza kind " + (kindAndType >> 4));
        };
    }

    public static void text(ByteBuf out, String text) {
        // getBytes copies ASCII text in one operation, whereas ByteBuf would examine each character twice.
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        number(out, bytes.length);
        out.writeBytes(bytes);
    }

    public static String text(ByteBuf in) {
        long length = number(in);
        if (length > MAX_TEXT_BYTES) {
            throw new IllegalArgumentException("text too long");
        }
        return in.readCharSequence((int) length, StandardCharsets.UTF_8).toString();
    }

    /** Writes a varint. {@code value} must not be negative. */
    public static void number(ByteBuf out, long value) {
        Varint.write(value, out, ByteBuf::writeByte);
    }

    public static long number(ByteBuf in) {
        return Varint.readNonNegative(in, ByteBuf::readByte);
    }
}

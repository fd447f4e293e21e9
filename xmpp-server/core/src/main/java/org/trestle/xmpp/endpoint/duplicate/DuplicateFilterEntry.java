package org.trestle.xmpp.endpoint.duplicate;

import io.netty.buffer.ByteBuf;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * One entry of an encoded {@link DuplicateFilter}, which is a text, an int and a long.
 */
record DuplicateFilterEntry(Kind kind, String sender, int first, long second) {
    private static final String INHERITED_PREFIX = "^";

    enum Kind {
        /** A sender, whose numbers are in the preceding details. */
        SENDER,
        /** The highest number that the recipient's predecessors have received from a sender. */
        INHERITED,
        /** An entry without a text, whose meaning follows from its int and its position. */
        DETAIL
    }

    void write(ByteBuf out) {
        StanzaCodec.text(out, kind == Kind.INHERITED ? INHERITED_PREFIX + sender : sender);
        out.writeInt(first).writeLong(second);
    }

    /** @param isSender whether the preceding details announce a sender, which may have any name */
    static DuplicateFilterEntry read(ByteBuf in, boolean isSender) {
        String text = StanzaCodec.text(in);
        Kind kind = isSender || !text.isEmpty() ? Kind.SENDER : Kind.DETAIL;
        if (!isSender && text.startsWith(INHERITED_PREFIX)) {
            kind = Kind.INHERITED;
            text = text.substring(INHERITED_PREFIX.length());
        }
        return new DuplicateFilterEntry(kind, text, in.readInt(), in.readLong());
    }
}

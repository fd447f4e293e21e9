package org.trestle.xmpp.custody;

import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;

/**
 * A stanza that waits for one recipient and may have been acknowledged, in the form in which nodes exchange it.
 *
 * @param id the same on every node that has a copy
 * @param sequence the {@link Envelope#session} within which {@code number} identifies the stanza for its recipient
 * @param session null if the recipient is a component
 * @param isRefused whether a node has given up on the stanza, so that only its error is still owed
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of RecipientSelectionMode are part of the protocol between nodes.
record OwedStanza(
        UUID id,
        OwedSender sender,
        Stanza stanza,
        int hops,
        String sequence,
        int number,
        @Nullable BufferedRecipient session,
        boolean isRefused) {

    /** An estimate of the heap that a record and its index entries take, besides the stanza. */
    private static final int OVERHEAD_BYTES = 512;

    /** The size at which a request or an answer gets no further stanzas. */
    static final int MAX_BATCH_BYTES = 1 << 20;

    OwedStanza refused() {
        return new OwedStanza(id, sender, stanza, hops, sequence, number, session, true);
    }

    /** Returns the envelope of a copy. Another node may deliver the stanza too, and may have acknowledged it. */
    Envelope envelope(@Nullable StanzaSource source) {
        return new Envelope(stanza, source, hops, sequence, number, true, null).acceptedIf(true);
    }

    int footprint() {
        return OVERHEAD_BYTES + stanza.footprint();
    }

    static void writeAll(ByteBuf out, Collection<OwedStanza> all) {
        StanzaCodec.number(out, all.size());
        all.forEach(each -> each.write(out));
    }

    static List<OwedStanza> readAll(ByteBuf in) {
        List<OwedStanza> all = new ArrayList<>();
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            all.add(read(in));
        }
        return all;
    }

    static void writeId(ByteBuf out, UUID id) {
        out.writeLong(id.getMostSignificantBits()).writeLong(id.getLeastSignificantBits());
    }

    static UUID readId(ByteBuf in) {
        return new UUID(in.readLong(), in.readLong());
    }

    private void write(ByteBuf out) {
        writeId(out, id);
        sender.write(out);
        int lengthIndex = out.writerIndex();
        StanzaCodec.write(out.writeInt(0), stanza);
        out.setInt(lengthIndex, out.writerIndex() - lengthIndex - Integer.BYTES);
        StanzaCodec.text(out.writeByte(hops), sequence);
        out.writeInt(number).writeBoolean(session != null);
        if (session != null) {
            StanzaCodec.text(out, session.account());
            StanzaCodec.text(out, session.resource());
            StanzaCodec.text(out, session.session());
            out.writeByte(session.mode().ordinal());
        }
        out.writeBoolean(isRefused);
    }

    private static OwedStanza read(ByteBuf in) {
        return new OwedStanza(
                readId(in),
                OwedSender.read(in),
                StanzaCodec.read(in.readSlice(in.readInt())),
                in.readByte(),
                StanzaCodec.text(in),
                in.readInt(),
                in.readBoolean() ? readRecipient(in) : null,
                in.readBoolean());
    }

    private static BufferedRecipient readRecipient(ByteBuf in) {
        return new BufferedRecipient(
                StanzaCodec.text(in),
                StanzaCodec.text(in),
                StanzaCodec.text(in),
                RecipientSelectionMode.of(in.readByte()));
    }
}

package org.trestle.xmpp.federation.link;

import io.netty.buffer.ByteBuf;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaCodec;

/**
 * An outbound stanza, with the values by which the owner of its link recognizes a duplicate after a failover.
 *
 * @param sequenceId identifies who numbered the stanza: the sending session, or the node that first routed it
 * @param number the stanza's sequence number; for a stanza derived from a Raft log entry, its position among the
 *     stanzas that the entry produces for this link
 * @param logIndex the index of the Raft log entry from which every node derives the stanza, or 0
 * @param queuedNanos when this node received the stanza
 */
record QueuedStanza(Stanza stanza, String sequenceId, int number, long logIndex, long queuedNanos) {
    private static final int OVERHEAD_BYTES = 64;

    boolean isFromLog() {
        return logIndex != 0;
    }

    int bytes() {
        return stanza.footprint() + OVERHEAD_BYTES;
    }

    void write(ByteBuf out) {
        StanzaCodec.text(out, sequenceId);
        out.writeInt(number);
        StanzaCodec.number(out, logIndex);
        StanzaCodec.write(out, stanza);
    }

    /** Decodes a queued stanza from all remaining bytes of {@code in}. */
    static QueuedStanza read(ByteBuf in, long nowNanos) {
        String sequenceId = StanzaCodec.text(in);
        int number = in.readInt();
        long logIndex = StanzaCodec.number(in);
        return new QueuedStanza(StanzaCodec.read(in), sequenceId, number, logIndex, nowNanos);
    }
}

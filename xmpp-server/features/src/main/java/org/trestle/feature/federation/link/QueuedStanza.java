package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.function.Function;
import org.trestle.cluster.budget.Principal;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * An outbound stanza, with the values by which the owner of its link recognizes a duplicate after a failover.
 *
 * @param principal pays for the stanza's memory on this node
 * @param sequenceId identifies who numbered the stanza: the sending session, or the node that first routed it
 * @param number the stanza's sequence number; for a stanza derived from a Raft log entry, its position among the
 *     stanzas that the entry produces for this link
 * @param logIndex the index of the Raft log entry from which every node derives the stanza, or 0
 * @param queuedNanos when this node received the stanza
 */
record QueuedStanza(
        Stanza stanza, Principal principal, String sequenceId, int number, long logIndex, long queuedNanos) {
    private static final int OVERHEAD_BYTES = 256;

    boolean isFromLog() {
        return logIndex != 0;
    }

    QueuedStanza queuedAt(long nanos) {
        return new QueuedStanza(stanza, principal, sequenceId, number, logIndex, nanos);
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
    static QueuedStanza read(ByteBuf in, Function<Stanza, Principal> payers, long nowNanos) {
        String sequenceId = StanzaCodec.text(in);
        int number = in.readInt();
        long logIndex = StanzaCodec.number(in);
        Stanza stanza = StanzaCodec.read(in);
        return new QueuedStanza(stanza, payers.apply(stanza), sequenceId, number, logIndex, nowNanos);
    }
}

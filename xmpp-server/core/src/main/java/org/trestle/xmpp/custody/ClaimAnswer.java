package org.trestle.xmpp.custody;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * A part of the owed stanzas of one sender that a node has, in its queues or in replicas.
 *
 * @param next the position after which the next part starts, or 0 if this one is the last
 * @param covered the nodes whose stanzas are complete with the last part, and their epochs
 */
record ClaimAnswer(List<OwedStanza> stanzas, long next, Map<NodeId, Long> covered) {
    static final String SUBJECT = "custody-claim";

    /** @param lossIndex the log index of the latest loss of a node that the asking node has applied */
    record Request(Jid sender, long after, long lossIndex) {
        byte[] encode() {
            ByteBuf out = Unpooled.buffer();
            StanzaCodec.text(out, sender.toString());
            return ByteBufUtil.getBytes(out.writeLong(after).writeLong(lossIndex));
        }

        static Request decode(byte[] bytes) {
            ByteBuf in = Unpooled.wrappedBuffer(bytes);
            return new Request(Jid.of(StanzaCodec.text(in)), in.readLong(), in.readLong());
        }
    }

    byte[] encode() {
        ByteBuf out = Unpooled.buffer();
        OwedStanza.writeAll(out, stanzas);
        out.writeLong(next);
        covered.forEach((node, epoch) -> {
            StanzaCodec.text(out, node.value());
            out.writeLong(epoch);
        });
        return ByteBufUtil.getBytes(out);
    }

    static ClaimAnswer decode(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        List<OwedStanza> stanzas = OwedStanza.readAll(in);
        long next = in.readLong();
        Map<NodeId, Long> covered = new LinkedHashMap<>();
        while (in.isReadable()) {
            covered.put(new NodeId(StanzaCodec.text(in)), in.readLong());
        }
        return new ClaimAnswer(stanzas, next, covered);
    }
}

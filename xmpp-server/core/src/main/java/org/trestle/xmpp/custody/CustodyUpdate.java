package org.trestle.xmpp.custody;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * A request with which a node changes the replica of its owed stanzas. Repeating it has no further effect.
 *
 * @param serial increases with each request of the source, so that the standby can ignore a late one
 * @param knownLoss the log index of the latest loss of a node whose stanzas the source has taken over, or {@link #INCOMPLETE} if further
 *     stanzas follow
 * @param standbyEpoch the epoch of the standby for which the request is meant, or {@link #ANY_EPOCH}
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of Kind are part of the protocol between nodes.
record CustodyUpdate(
        Source source,
        long serial,
        Kind kind,
        long knownLoss,
        List<OwedStanza> added,
        List<UUID> settled,
        long standbyEpoch) {

    static final String SUBJECT = "custody-update";
    static final long INCOMPLETE = -1;

    /** This value is not encoded, because a member below feature level 12 cannot read an epoch. */
    static final long ANY_EPOCH = 0;

    private static final int ID_BYTES = 2 * Long.BYTES;

    /** @param instance tells apart the servers that a node has run during one epoch */
    record Source(NodeId node, long epoch, long instance) {}

    /** The ordinals of this enum and of {@link Answer} are part of the protocol between nodes. */
    enum Kind {
        /** Starts to send all stanzas. When the replica is complete, the standby removes those that it had before and did not get again. */
        FIRST,

        NEXT,

        /** The source has another standby now. */
        DISCARD,

        /** The source's server stops, although its epoch continues. */
        TAKE_OVER
    }

    enum Answer {
        APPLIED,

        /** The standby has no room, or one of the two epochs has ended. */
        RETRY,

        /** The standby lacks the earlier requests. */
        START_AGAIN
    }

    byte[] encode() {
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, source.node.value());
        out.writeLong(source.epoch).writeLong(source.instance).writeLong(serial);
        OwedStanza.writeAll(out.writeByte(kind.ordinal()).writeLong(knownLoss), added);
        settled.forEach(id -> OwedStanza.writeId(out, id));
        if (standbyEpoch != ANY_EPOCH) {
            out.writeLong(standbyEpoch);
        }
        return ByteBufUtil.getBytes(out);
    }

    static CustodyUpdate decode(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        return new CustodyUpdate(
                new Source(new NodeId(StanzaCodec.text(in)), in.readLong(), in.readLong()),
                in.readLong(),
                Kind.values()[in.readByte()],
                in.readLong(),
                OwedStanza.readAll(in),
                readIds(in),
                in.isReadable() ? in.readLong() : ANY_EPOCH);
    }

    private static List<UUID> readIds(ByteBuf in) {
        List<UUID> ids = new ArrayList<>();
        while (in.isReadable(ID_BYTES)) {
            ids.add(OwedStanza.readId(in));
        }
        return ids;
    }
}

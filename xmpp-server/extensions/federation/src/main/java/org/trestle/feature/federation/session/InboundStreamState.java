package org.trestle.feature.federation.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;

/**
 * What a node needs to resume another server's stream. Counts wrap around, so they are compared by subtraction.
 *
 * @param epoch increases with each connection that carries stanzas. It is 0 for a stream without a journal: a new one, or
 *     one of which only the handled count is known. A stanza's number is then its position.
 * @param sequenceId the ID within which the numbers identify stanzas
 * @param handled the handled count (XEP-0198 4)
 * @param received the position of the last stanza that was added to the journal
 */
record InboundStreamState(long epoch, String sequenceId, int handled, int received, InboundJournal journal) {
    static InboundStreamState ofCount(String sequenceId, int handled) {
        return new InboundStreamState(0, sequenceId, handled, handled, new InboundJournal(0));
    }

    boolean hasJournal() {
        return epoch != 0;
    }

    /** An earlier connection may have a higher count, of stanzas that the peer has not resent. */
    boolean isNewerThan(InboundStreamState other) {
        if (epoch != other.epoch) {
            return epoch > other.epoch;
        }
        return handled == other.handled ? received - other.received > 0 : handled - other.handled > 0;
    }

    /**
     * Returns the later state, and takes ownership of both journals. A node that has become a standby after the connection closed
     * has only the last updates, so the earlier state may have entries that the later one lacks.
     */
    InboundStreamState merge(InboundStreamState other) {
        if (other.isNewerThan(this) || (!isNewerThan(other) && other.journal.footprint() > journal.footprint())) {
            return other.merge(this);
        }
        if (epoch == other.epoch) {
            journal.fillGapsFrom(other.journal);
            journal.acknowledge(handled);
        }
        return this;
    }

    InboundStreamState with(InboundJournal other) {
        return new InboundStreamState(epoch, sequenceId, handled, received, other);
    }

    ByteBuf encode() {
        ByteBuf out = Unpooled.buffer().writeLong(epoch);
        StanzaCodec.text(out, sequenceId);
        journal.write(out.writeInt(handled).writeInt(received));
        return out;
    }

    static InboundStreamState read(ByteBuf in) {
        return new InboundStreamState(
                in.readLong(), StanzaCodec.text(in), in.readInt(), in.readInt(), InboundJournal.read(in));
    }
}

package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.sm.UnacknowledgedQueue;

/**
 * The replication record of a stanza that a session's new node has accepted before it has the session's state. The
 * standby has no replica then, and may not have applied the move yet.
 *
 * @param address the full JID of the session
 * @param moveIndex the log index of the move
 * @param position the log entry from which the stanza was derived, or index 0 if it was routed directly
 */
record BufferedStanzaRecord(String address, long moveIndex, LogPosition position, StanzaAwaitingReplica stanza) {
    void write(ByteBuf out) {
        StanzaCodec.text(out, address);
        StanzaCodec.number(out, moveIndex);
        StanzaCodec.number(out, position.index());
        StanzaCodec.number(out, position.indexInEntry());
        StanzaCodec.text(out, stanza.sender());
        out.writeInt(stanza.sequenceNumber());
        SessionReplica.writeWithLength(out, stanza.sent());
    }

    static BufferedStanzaRecord read(ByteBuf in) {
        String address = StanzaCodec.text(in);
        long moveIndex = StanzaCodec.number(in);
        LogPosition position = new LogPosition(StanzaCodec.number(in), (int) StanzaCodec.number(in));
        String sender = StanzaCodec.text(in);
        int number = in.readInt();
        UnacknowledgedQueue.SentStanza sent = SessionReplica.readSent(in.readSlice(in.readInt()));
        return new BufferedStanzaRecord(address, moveIndex, position, new StanzaAwaitingReplica(sent, sender, number));
    }
}

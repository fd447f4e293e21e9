package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;

/** The encodings that a node of release 1.7.0 writes and expects. */
final class SessionReplicaTest {
    private static final int HANDLED = 7;
    private static final int OFFSET = 2;
    private static final int NUMBER = HANDLED + 1 + OFFSET;
    private static final Message STANZA = Message.of(
            Message.Type.CHAT,
            null,
            Jid.of("bob@trestle.test"),
            Element.of("body", "jabber:client").build());

    private final SessionReplica original = new SessionReplica(
            "", new SessionState(60, 0, 0, false, Set.of(), null, Set.of()), HANDLED, 0, new DuplicateFilter(), 0, 0);
    private final ReplayJournal journal = new ReplayJournal(OFFSET);
    private final ByteBuf frame = Unpooled.buffer();

    @BeforeEach
    void receiveStanza() {
        journal.add(STANZA, HANDLED + 1);
    }

    @Test
    void aTransferHasEmptyFingerprintsBeforeItsJournal() {
        ByteBuf expected = Unpooled.buffer();
        original.writeForTransfer(expected);
        new InboundJournal(0).write(expected);
        journal.write(expected);
        original.journal(journal);

        original.writeForTransfer(frame);

        assertEquals(expected, frame);
        assertHasStanza(SessionReplica.readTransfer(ByteBufUtil.getBytes(frame)));
    }

    private static void assertHasStanza(SessionReplica replica) {
        assertEquals(
                List.of(NUMBER),
                Objects.requireNonNull(replica.journal()).entries().stream()
                        .map(ReplayJournal.Entry::number)
                        .toList());
    }
}

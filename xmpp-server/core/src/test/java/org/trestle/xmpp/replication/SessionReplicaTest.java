package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;

/** Release 1.4.0 encodes the fingerprints of a session as {@link InboundJournal} does. */
final class SessionReplicaTest {
    private static final int RECEIVED = 23;
    private static final int HANDLED = 7;

    /** This is more than the numbers that a conversion skips in any case. */
    private static final int UNACKNOWLEDGED = 10_000;

    private static final Message STANZA = Message.of(
            Message.Type.CHAT,
            null,
            Jid.of("bob@trestle.test"),
            Element.of("body", "jabber:client").build());

    private final SessionReplica original = new SessionReplica(
            "", new SessionState(60, 0, 0, false, Set.of(), null, Set.of()), HANDLED, 0, new DuplicateFilter(), 0, 0);
    private final ByteBuf frame = Unpooled.buffer();

    @ParameterizedTest
    @ValueSource(ints = {0, 3, UNACKNOWLEDGED})
    void aSnapshotWithFingerprintsContinuesWithUnusedNumbers(int stanzas) {
        InboundJournal fingerprints = fingerprints(Integer.MAX_VALUE - 100, stanzas);
        original.write(frame.writeByte(ReplicaStore.JOURNALED_SNAPSHOT));
        fingerprints.write(frame);

        assertContinuesBeyond(fingerprints.newNumberAt(HANDLED + stanzas), SessionReplica.readSnapshot(frame));
        assertFalse(frame.isReadable());
    }

    @Test
    void theRecordsOfFingerprintsUseUpTheirNumbers() {
        InboundJournal fingerprints = fingerprints(2, 0);
        original.write(frame.writeByte(ReplicaStore.JOURNALED_SNAPSHOT));
        fingerprints.write(frame);
        SessionReplica replica = SessionReplica.readSnapshot(frame);

        for (int i = 1; i <= UNACKNOWLEDGED; i++) {
            fingerprints.add(STANZA, HANDLED + i, 0);
            fingerprints.writeAdded(frame.writeByte(RECEIVED));
            SessionReplica.unknown().applyRecord(frame.duplicate());
            replica.applyRecord(frame);
        }

        assertFalse(frame.isReadable());
        assertContinuesBeyond(fingerprints.newNumberAt(HANDLED + UNACKNOWLEDGED), replica);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTransferWithFingerprintsContinuesWithUnusedNumbers(boolean hasMoved) {
        InboundJournal fingerprints = fingerprints(2, UNACKNOWLEDGED);
        int last = fingerprints.newNumberAt(HANDLED + UNACKNOWLEDGED);
        if (hasMoved) {
            fingerprints.continueAfter(HANDLED, HANDLED + UNACKNOWLEDGED);
        }
        original.writeForTransfer(frame);
        fingerprints.write(frame);

        assertContinuesBeyond(last, SessionReplica.readTransfer(ByteBufUtil.getBytes(frame)));
    }

    @Test
    void aTransferHasEmptyFingerprintsBeforeItsJournal() {
        ReplayJournal journal = new ReplayJournal(2);
        journal.add(STANZA, HANDLED + 1);
        ByteBuf expected = Unpooled.buffer();
        original.writeForTransfer(expected);
        new InboundJournal(0).write(expected);
        journal.write(expected);

        original.journal(journal);
        original.writeForTransfer(frame);

        assertEquals(expected, frame);
        ReplayJournal read = Objects.requireNonNull(
                SessionReplica.readTransfer(ByteBufUtil.getBytes(frame)).journal());
        assertEquals(HANDLED + 3, read.entries().get(0).number());
        assertFalse(read.replacesFingerprints());
    }

    private static InboundJournal fingerprints(int offset, int stanzas) {
        InboundJournal journal = new InboundJournal(offset);
        for (int i = 1; i <= stanzas; i++) {
            journal.add(STANZA, HANDLED + i, 0);
        }
        return journal;
    }

    /** The log may have the last stanza, and one more that the session's node has received without a standby. */
    private static void assertContinuesBeyond(int lastUsed, SessionReplica replica) {
        ReplayJournal journal = Objects.requireNonNull(replica.journal());
        assertTrue(journal.reconcileWithLog(HANDLED, lastUsed + 1), "the session continues");
        assertEquals(List.of(), journal.entries(), "nothing more counts as handled");
        assertTrue(journal.newNumberAt(HANDLED + 1) - (lastUsed + 1) > 0);
    }
}

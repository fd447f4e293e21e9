package org.trestle.feature.offline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.xmpp.archive.ArchivePayload;

/** Releases before 1.7.0 have stored a message with the content namespace that its sender had declared. */
final class StoredNamespaceTest {
    private static final byte[] STORED = "<body xmlns='jabber:component:accept'>hi</body>".getBytes(UTF_8);
    private static final String READ = "<body>hi</body>";

    private final Message message =
            new Message(Message.Type.CHAT, Jid.of("a@b"), Jid.of("c@d"), "i", null, Payload.of(STORED));

    @Test
    void anOfflineMessageIsTranslated() {
        byte[] row = new OfflineMessage(message, Instant.EPOCH, true).encode();
        assertEquals(READ, OfflineMessage.decode(row).message().content().xml());
    }

    @Test
    void anArchivedMessageIsTranslated() {
        assertEquals(
                READ,
                ArchivePayload.decode(ArchivePayload.encode(message)).content().xml());
    }

    @Test
    void aRoomsMessageIsTranslated() {
        byte[] row = new HistoryEntry(new GroupMessage("n", "", "", "", "", STORED, 0), "", false, null).encode();
        assertEquals(READ, new String(HistoryEntry.decode(row).message().content(), UTF_8));
    }
}

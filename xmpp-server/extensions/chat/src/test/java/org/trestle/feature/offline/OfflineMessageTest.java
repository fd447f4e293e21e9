package org.trestle.feature.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;

/** Pins the stored format, which every release must read and write. */
final class OfflineMessageTest {
    private static final Instant THEN = Instant.ofEpochMilli(0x0102030405L);

    private static void is(String hex, OfflineMessage message) {
        assertEquals(hex, HexFormat.of().formatHex(message.encode()));
        assertEquals(message, read(hex));
    }

    private static OfflineMessage read(String hex) {
        return OfflineMessage.decode(HexFormat.of().parseHex(hex));
    }

    private static Message message(Message.Type type, String id, String lang) {
        return new Message(
                type, Jid.of("a@b"), Jid.of("c@d/\u00e9"), id, lang, Payload.of(new byte[] {'<', 'x', '/', '>'}));
    }

    @Test
    void messages() {
        is(
                "0103000000010203040500000003614062000000066340642fc3a900000001690000000264653c782f3e",
                new OfflineMessage(message(Message.Type.CHAT, "i", "de"), THEN, true));
        is(
                "0100000000010203040500000003614062000000066340642fc3a9ffffffffffffffff3c782f3e",
                new OfflineMessage(message(Message.Type.NORMAL, null, null), THEN, false));
    }

    @Test
    void aSequencePrecedesThePayload() {
        is(
                "0110000000010203040500000003614062000000066340642fc3a9ffffffffffffffff000173000000073c782f3e",
                new OfflineMessage(
                        message(Message.Type.NORMAL, null, null),
                        THEN,
                        false,
                        false,
                        false,
                        new OfflineMessage.SenderSequence("s", 7)));
    }

    @Test
    void newerOrCorruptRowsAreNotDecoded() {
        for (String unreadable : new String[] {"", "01", "0103", "02030000000102030405", "01030000000102030405"}) {
            assertNull(read(unreadable), unreadable);
        }
    }
}

package org.trestle.base.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;

final class VersionedEncodingTest {
    private static final VersionedEncoding SECOND = new VersionedEncoding(2);

    private static String refusal(int... octets) {
        byte[] bytes = new byte[octets.length];
        for (int i = 0; i < octets.length; i++) {
            bytes[i] = (byte) octets[i];
        }
        return assertThrows(UnreadableDataException.class, () -> SECOND.read(bytes, VersionedEncoding::bytes))
                .about("the row");
    }

    @Test
    void theVersionComesFirstAndThenTheFields() {
        byte[] written = SECOND.write(out -> VersionedEncoding.bytes(out, new byte[] {7, 8}));
        assertArrayEquals(new byte[] {2, 0, 0, 0, 2, 7, 8}, written);
        assertArrayEquals(new byte[] {7, 8}, SECOND.read(written, VersionedEncoding::bytes));
    }

    @Test
    void unreadableInputIsExplained() {
        String newer = "the row was written by a newer version of this program; update this node";
        assertEquals(newer, refusal(3, 0, 0, 0, 0));
        assertEquals(newer, refusal(255));
        String cut = "the row is damaged: it is truncated";
        assertEquals(cut, refusal());
        assertEquals(cut, refusal(2, 0, 0));
        assertEquals(cut, refusal(2, 0, 0, 0, 2, 7));
        assertEquals(cut, refusal(2, 127, 255, 255, 255, 7));
        assertEquals("the row is damaged: its format version is 1 instead of 2", refusal(1, 0, 0, 0, 0));
        assertEquals("the row is damaged: invalid field length -1", refusal(2, 255, 255, 255, 255));
    }

    @Test
    void anInvalidFieldValueIsReportedAsCorruption() {
        UnreadableDataException damaged = assertThrows(
                UnreadableDataException.class,
                () -> SECOND.read(new byte[] {2, 0}, in -> new NodeAddress("node", in.readByte())));
        assertEquals("it is damaged: " + damaged.getCause().getMessage(), damaged.about("it"));
    }
}

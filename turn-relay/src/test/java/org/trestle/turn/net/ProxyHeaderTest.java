package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProxyHeaderTest {

    private static final String SIGNATURE = "0d0a0d0a000d0a515549540a";
    private static final String IPV4 = SIGNATURE + "2111000cc0000201c63364070d05" + "0d96";

    @Test
    void readsTheClientAddress() {
        ProxyHeader header = read(IPV4);
        assertNotNull(header);
        assertEquals(28, header.length());
        assertEquals("192.0.2.1:3333", String.valueOf(header.source()));
        assertEquals("198.51.100.7:3478", String.valueOf(header.destination()));
    }

    @Test
    void readsIpv6() {
        ProxyHeader header = read(SIGNATURE + "21210024" + "20010db8000000000000000000000001"
                + "20010db8000000000000000000000002" + "0d050d96");
        assertNotNull(header);
        assertEquals("[2001:db8:0:0:0:0:0:1]:3333", String.valueOf(header.source()));
        assertEquals("[2001:db8:0:0:0:0:0:2]:3478", String.valueOf(header.destination()));
    }

    @ParameterizedTest
    @CsvSource({
        "TCP6 2001:db8::7 10.0.0.9, [2001:db8:0:0:0:0:0:7]:40000, 10.0.0.9:5222",
        "TCP4 192.0.2.7 fd00::9, 192.0.2.7:40000, [fd00:0:0:0:0:0:0:9]:5222"
    })
    void readsTheMixedFamiliesOfNginx(String addresses, String source, String destination) {
        String line = "PROXY " + addresses + " 40000 5222\r\n";
        for (int length = 0; length < line.length(); length++) {
            assertNull(readText(line.substring(0, length)), "after " + length + " bytes");
        }
        ProxyHeader header = readText(line + "<stream:stream>".repeat(100));
        assertEquals(line.length(), header.length());
        assertEquals(source, String.valueOf(header.source()));
        assertEquals(destination, String.valueOf(header.destination()));
        assertSame(ProxyHeader.INVALID, readText("PROXY TCP6 2001:db8::7 10.0.0 40000 5222\r\n"));
    }

    private static ProxyHeader readText(String text) {
        return ProxyHeader.read(Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII));
    }

    @Test
    void waitsForTheRest() {
        for (int i = 0; i < IPV4.length(); i += 2) {
            assertNull(read(IPV4.substring(0, i)), "after " + i / 2 + " bytes");
        }
    }

    @Test
    void acceptsTheLocalCommand() {
        ProxyHeader header = read(SIGNATURE + "20000000");
        assertNotNull(header);
        assertEquals(16, header.length());
        assertNull(header.source());
    }

    @Test
    void rejectsInvalidHeaders() {
        assertSame(ProxyHeader.INVALID, read("0d0a0d0b"));
        assertSame(ProxyHeader.INVALID, read("00010000"));
        assertSame(ProxyHeader.INVALID, read(SIGNATURE + "1111000c" + "00".repeat(100)), "version 1");
        assertSame(ProxyHeader.INVALID, read(SIGNATURE + "2111ffff" + "00".repeat(1008)), "65,551 bytes");
        assertSame(
                ProxyHeader.INVALID, read(SIGNATURE + "2111000800000000" + "00000000"), "too short for its addresses");
        assertSame(
                ProxyHeader.INVALID, read(IPV4.replace("000c", "0010") + "20000901"), "a field longer than the header");
    }

    @Test
    void aHeaderHasAtMostOneKibibyte() {
        ProxyHeader longest = read(padded(1024) + "3c".repeat(2000));
        assertNotNull(longest);
        assertEquals(1024, longest.length());
        assertSame(ProxyHeader.INVALID, read(padded(1025)));
        assertSame(ProxyHeader.INVALID, read(padded(1025).substring(0, 2 * 1024)));
    }

    @Test
    void damagedHeadersAreReadOrRefused() {
        Random random = new Random(9);
        for (byte[] valid : List.of(
                ByteBufUtil.decodeHexDump(IPV4.replace("000c", "0019") + "20000a0100000000" + "2100023133"),
                "PROXY TCP6 2001:db8::7 ::ffff:192.0.2.1 40000 443\r\n".getBytes(StandardCharsets.US_ASCII))) {
            assertEquals(
                    valid.length,
                    ProxyHeader.read(Unpooled.wrappedBuffer(valid)).length());
            for (int i = 0; i < 3000; i++) {
                byte[] damaged = valid.clone();
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(128);
                ByteBuf bytes = Unpooled.wrappedBuffer(damaged);
                ProxyHeader header = ProxyHeader.read(bytes);
                assertTrue(header == null || header.length() <= damaged.length);
                assertEquals(0, bytes.readerIndex());
                assertEquals(1, bytes.refCnt());
            }
        }
    }

    /** Returns a header of this length, which a field of the type PP2_TYPE_NOOP fills. */
    private static String padded(int bytes) {
        return IPV4.replace("000c", "%04x".formatted(bytes - 16))
                + "04%04x".formatted(bytes - 31)
                + "00".repeat(bytes - 31);
    }

    private static ProxyHeader read(String hex) {
        ByteBuf bytes = Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
        return ProxyHeader.read(bytes);
    }
}

package org.trestle.base.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class VarintTest {
    private static ByteBuf bytes(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    }

    /** Released logs, snapshots and stores contain this encoding, so it must never change. */
    @ParameterizedTest
    @CsvSource({
        "0, 00",
        "127, 7f",
        "128, 8001",
        "300, ac02",
        "16383, ff7f",
        "16384, 808001",
        "4294967296, 8080808010",
        "9223372036854775807, ffffffffffffffff7f",
        "-1, ffffffffffffffffff01",
        "-9223372036854775808, 80808080808080808001"
    })
    void theEncodingIsUnchanged(long value, String hex) {
        ByteBuf out = Unpooled.buffer();
        Varint.write(value, out, ByteBuf::writeByte);
        assertEquals(hex, ByteBufUtil.hexDump(out));
        assertEquals(value, Varint.read(bytes(hex + "55"), ByteBuf::readByte));
        if (value >= 0) {
            assertEquals(value, Varint.readNonNegative(bytes(hex + "55"), ByteBuf::readByte));
        } else {
            assertThrows(IllegalArgumentException.class, () -> Varint.readNonNegative(bytes(hex), ByteBuf::readByte));
        }
    }

    @Test
    void anEndlessNumberIsRefused() {
        ByteBuf in = bytes("80".repeat(20));
        assertThrows(IllegalArgumentException.class, () -> Varint.read(in, ByteBuf::readByte));
        assertEquals(Varint.MAX_BYTES, in.readerIndex());
    }
}

package org.trestle.turn.relay;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests Binding requests without the magic cookie (RFC 3489), which many phones send (RFC 8489 section 11). */
final class ClassicStunTest {
    private static final String ID = "0102030405060708090a0b0c0d0e0f10";

    private final SimRelay sim = new SimRelay();

    private byte @Nullable [] answer(String ip, String hex) {
        SimTurnClient client = sim.client(Transport.UDP, ip);
        ByteBuf request = sim.buffer(ByteBufUtil.decodeHexDump(hex));
        sim.relay().fromClient(client.leg, request);
        sim.assertNoBuffers();
        return client.leg.received.poll();
    }

    private static void assertHex(String expected, byte @Nullable [] answer) {
        assertNotNull(answer, "no answer");
        assertArrayEquals(ByteBufUtil.decodeHexDump(expected), answer, ByteBufUtil.hexDump(answer));
    }

    /** The response echoes the whole transaction ID and has an address without XOR encoding. */
    @Test
    void theAnswerHasAMappedAddress() {
        assertHex(
                "0101000c" + ID + "0001" + "0008" + "0001" + "9c40" + "cb007107",
                answer("203.0.113.7", "00010000" + ID));
        assertHex(
                "01010018" + ID + "0001" + "0014" + "0002" + "9c41" + "20010db8000000000000000000000007",
                answer("2001:db8::7", "00010000" + ID));
    }

    @Test
    void emptyChangeRequestIsIgnored() {
        String plain = "0101000c" + ID + "0001" + "0008" + "0001" + "9c40" + "cb007107";
        assertHex(plain, answer("203.0.113.7", "00010008" + ID + "0003000400000000"));
    }

    /** The server cannot respond from another address, so section 11 requires it to report the attribute as unknown. */
    @Test
    void aRequestForAnotherAddressIsRefused() {
        String refused = "01110010" + ID + "00090004" + "00000414" + "000a0002" + "00030000";
        assertHex(refused, answer("203.0.113.7", "00010008" + ID + "0003000400000006"));
    }

    @Test
    void otherMessagesWithoutCookieAreDropped() {
        assertNull(answer("203.0.113.7", "00030000" + ID), "an Allocate");
        assertNull(answer("203.0.113.7", "00010004" + ID), "shorter than its length field");
        assertNull(answer("203.0.113.7", "00010000" + ID + "00"), "longer than its length field");
        assertNull(answer("203.0.113.7", "00010004" + ID + "00030004"), "half an attribute");
        assertEquals(4, sim.dropped(DropReason.GARBAGE));
        assertEquals(0, sim.relay().counters().get(RelayCounters.Count.BINDINGS));
    }
}

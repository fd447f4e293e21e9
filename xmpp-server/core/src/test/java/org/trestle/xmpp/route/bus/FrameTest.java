package org.trestle.xmpp.route.bus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.route.bus.Frame.PresenceSeen.Kind;

final class FrameTest {
    private static final Jid TO = Jid.of("bob@trestle.test/büro");
    private static final Jid FROM = Jid.of("cb1.trestle.test");

    private static Frame.RoutedStanza trip(RecipientSelectionMode recipient, int hops, String endpoint, Stanza stanza) {
        ByteBuf frame = FrameCodec.encode(
                ByteBufAllocator.DEFAULT,
                new Frame.RoutedStanza(recipient, hops, endpoint, stanza instanceof Presence ? "s9" : "", 0, stanza));
        try {
            return (Frame.RoutedStanza) FrameCodec.decode(frame);
        } finally {
            frame.release();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, -1})
    void thePriorityOfTheSenderIsInBitsThatEarlierReleasesIgnore(int number) {
        Message message = new Message(Message.Type.CHAT, TO, FROM, null, null, Payload.EMPTY);
        for (Priority sender : List.of(Priority.ANONYMOUS, Priority.ACCOUNT, Priority.RESERVED)) {
            Frame.RoutedStanza sent = new Frame.RoutedStanza(
                    RecipientSelectionMode.ADDRESS, 0, null, "", number, message, sender, number < 0, number > 0);
            ByteBuf frame = FrameCodec.encode(ByteBufAllocator.DEFAULT, sent);
            try {
                assertEquals(sent, FrameCodec.decode(frame.duplicate()));
                // This is how release f69d8dc0 reads the frame.
                frame.skipBytes(3);
                assertEquals(TO.toString(), StanzaCodec.text(frame));
                assertEquals(FROM.toString(), StanzaCodec.text(frame));
                assertEquals(number, (int) StanzaCodec.number(frame));
                assertFalse(frame.isReadable());
            } finally {
                frame.release();
            }
        }
    }

    @Test
    void everyKindAndTypeOfStanzaSurvivesARoundTrip() {
        Payload body = Payload.of("<body  a='1'>x &amp;\n</body>".getBytes(StandardCharsets.UTF_8));
        for (Message.Type type : Message.Type.values()) {
            Message message = new Message(type, TO, FROM, null, "de", body);
            Frame.RoutedStanza routed = trip(RecipientSelectionMode.ADDRESS, 2, null, message);
            assertEquals(message, routed.stanza());
            assertArrayEquals(body.bytes(), routed.stanza().payload());
            assertEquals(2, routed.hops());
        }
        for (Presence.Type type : Presence.Type.values()) {
            Presence presence = new Presence(type, TO, FROM, "7", null, Payload.EMPTY);
            assertEquals(
                    new Frame.RoutedStanza(RecipientSelectionMode.EACH, 0, "s1", "s9", 0, presence),
                    trip(RecipientSelectionMode.EACH, 0, "s1", presence));
        }
        for (Iq.Type type : Iq.Type.values()) {
            Iq iq = new Iq(type, TO, FROM, "i", null, body);
            assertEquals(
                    new Frame.RoutedStanza(RecipientSelectionMode.ONLY, 3, "s2", "", 0, iq),
                    trip(RecipientSelectionMode.ONLY, 3, "s2", iq));
        }
    }

    @Test
    void longTextsNeedMoreThanOneByteOfLength() {
        Message message = new Message(Message.Type.CHAT, TO, FROM, "é".repeat(9_000), null, Payload.EMPTY);
        assertEquals(
                message, trip(RecipientSelectionMode.ADDRESS, 0, null, message).stanza());
    }

    @Test
    void unlistedPresenceKeepsItsReleasedEncoding() {
        ByteBuf released = Unpooled.buffer().writeByte(FrameType.PRESENCE_AVAILABLE);
        StanzaCodec.text(released, FROM.toString());
        StanzaCodec.text(released, "*s");
        StanzaCodec.text(released, TO.toString());
        Frame.PresenceSeen frame =
                new Frame.PresenceSeen(Kind.UNLISTED, true, new PresenceSenderIdentity(FROM, "s"), TO);
        ByteBuf encoded = FrameCodec.encode(ByteBufAllocator.DEFAULT, frame);
        assertEquals(released, encoded);
        assertEquals(frame, FrameCodec.decode(released));
        encoded.release();
    }

    @Test
    void sequenceIdsKeepTheirReleasedText() {
        SequenceId queued = new SequenceId("s").inQueue("q");
        assertEquals("s#q", queued.text());
        assertEquals("s", queued.session());
        assertEquals("!s#q", queued.refusals().text());
        assertEquals("@bridge/link", new SequenceId("@bridge/link#q").sender());
        assertEquals("", new SequenceId("@bridge/link#q").session());
        assertEquals(
                "#ended/" + FROM + "/" + TO, SequenceId.ofDepartures(FROM, TO).text());
    }

    @Test
    void otherFramesSurviveARoundTrip() {
        ByteBuf flow = FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.FlowControl(true, TO, "h"));
        ByteBuf seen = FrameCodec.encode(
                ByteBufAllocator.DEFAULT,
                new Frame.PresenceSeen(Kind.DELIVERED, false, new PresenceSenderIdentity(TO, "s"), FROM));
        assertEquals(new Frame.FlowControl(true, TO, "h"), FrameCodec.decode(flow));
        assertEquals(
                new Frame.PresenceSeen(Kind.DELIVERED, false, new PresenceSenderIdentity(TO, "s"), FROM),
                FrameCodec.decode(seen));
        flow.release();
        seen.release();
    }

    @Test
    void componentFramesSurviveARoundTrip() {
        Message message = new Message(Message.Type.CHAT, FROM, TO, "1", null, Payload.EMPTY);
        Frame.Tracked tracked = new Frame.Tracked(
                -7L << 32 | 5, 300, new Frame.RoutedStanza(RecipientSelectionMode.ONLY, 1, "c1", "", 0, message));
        Frame.Receipts written = new Frame.Receipts(Map.of(-7L << 32 | 5, 300, 9L, Integer.MIN_VALUE));
        Map.of(
                        tracked,
                        FrameCodec.encode(ByteBufAllocator.DEFAULT, tracked),
                        written,
                        FrameCodec.encode(ByteBufAllocator.DEFAULT, written),
                        new Frame.ConnectionClosed("c1"),
                        FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.ConnectionClosed("c1")),
                        new Frame.ComponentDisconnected("cb1.x"),
                        FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.ComponentDisconnected("cb1.x")))
                .forEach((output, bytes) -> {
                    assertEquals(output, FrameCodec.decode(bytes));
                    bytes.release();
                });
    }

    @Test
    void malformedFramesThrowOnlyIllegalArgumentException() {
        ByteBuf good = FrameCodec.encode(
                ByteBufAllocator.DEFAULT,
                new Frame.RoutedStanza(
                        RecipientSelectionMode.ONLY,
                        0,
                        "s",
                        "s9",
                        300,
                        new Message(Message.Type.CHAT, TO, FROM, "1", "en", Payload.EMPTY)));
        for (int length = 0; length < good.readableBytes(); length++) {
            ByteBuf cut = good.slice(0, length);
            assertThrows(IllegalArgumentException.class, () -> FrameCodec.decode(cut));
        }
        good.release();
        Random random = new Random(7);
        for (int round = 0; round < 20_000; round++) {
            byte[] bytes = new byte[random.nextInt(40)];
            random.nextBytes(bytes);
            if (bytes.length > 0) {
                bytes[0] = (byte) (0x10 + random.nextInt(9));
            }
            try {
                FrameCodec.decode(Unpooled.wrappedBuffer(bytes));
            } catch (IllegalArgumentException refused) {
                // This is the only exception that decoding may throw.
            }
        }
    }
}

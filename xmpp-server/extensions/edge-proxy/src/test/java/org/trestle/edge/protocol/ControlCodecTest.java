package org.trestle.edge.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.TurnRestSharedSecret;

final class ControlCodecTest {
    private static final InetSocketAddress CLIENT = new InetSocketAddress("198.51.100.7", 65_000);
    private static final Activity ACTIVITY = new Activity("https", "198.51.100.7", 3, 1000);
    private static final List<ControlMessage> MESSAGES = List.of(
            new ControlMessage.Enroll(1, "00ff"),
            new ControlMessage.Hello(1, "id", "instance", "näme", "west"),
            new ControlMessage.Connect(new TunnelTicket(3, 4), new InetSocketAddress("192.0.2.7", 5269)),
            new ControlMessage.Connected(new TunnelTicket(3, 4), "Connection refused"),
            new ControlMessage.Welcome(new AdvertisedEdgeConfig(
                    CLIENT.getAddress(),
                    443,
                    5222,
                    0,
                    3478,
                    0,
                    "turn.example.net",
                    50_000,
                    65_535,
                    3000,
                    5269,
                    "east",
                    "2001:db8::5")),
            new ControlMessage.Refused("no"),
            new ControlMessage.Heartbeat(-5, true),
            new ControlMessage.HeartbeatReply(-5, 1000, true, false),
            new ControlMessage.CheckLogins(Map.of("a", false, "b", true)),
            new ControlMessage.CorrectLogins(Map.of("a", true)),
            new ControlMessage.Configure(new EdgePolicy(
                    Set.of("a", "b"),
                    true,
                    Set.of("join.example.net"),
                    new CredentialSnapshot(
                            Map.of(),
                            List.of(
                                    new TurnRestSharedSecret(1, "old", Instant.EPOCH, Instant.EPOCH),
                                    new TurnRestSharedSecret(2, "new", Instant.EPOCH, null)),
                            Map.of("pseudonym", new Revocation(4, 2))))),
            new ControlMessage.Open(
                    new TunnelTicket(1, -2), PublicPort.HTTP, CLIENT, new InetSocketAddress("2001:db8::5", 80)),
            new ControlMessage.Decline(new TunnelTicket(1, -2)),
            new ControlMessage.StatusRequest(true),
            new ControlMessage.Status(new EdgeStatusReport(
                    List.of(ACTIVITY),
                    List.of(),
                    List.of(ACTIVITY, ACTIVITY),
                    Map.of("open", 1L),
                    new EdgeStatusReport.RelayState(
                            true,
                            Map.of("udp", 2L),
                            3,
                            4,
                            List.of(2),
                            List.of(ACTIVITY),
                            "expired",
                            List.of(new EdgeStatusReport.RelayRefusals(ACTIVITY, "why"))),
                    List.of("a line"),
                    "a restart is pending")),
            new ControlMessage.Revoke());

    private static byte[] encode(ControlMessage message) {
        EmbeddedChannel channel = new EmbeddedChannel(new ControlCodec(0));
        channel.writeOutbound(message);
        ByteBuf frame = channel.readOutbound();
        byte[] bytes = ByteBufUtil.getBytes(frame);
        frame.release();
        return bytes;
    }

    private static @Nullable Object decode(byte[]... pieces) {
        EmbeddedChannel channel = new EmbeddedChannel(new ControlCodec(ControlCodec.MAX_GREETING_BYTES));
        for (byte[] piece : pieces) {
            channel.writeInbound(Unpooled.wrappedBuffer(piece));
        }
        return channel.readInbound();
    }

    @Test
    void everyMessageSurvivesAnySplit() {
        assertEquals(
                Set.of(ControlMessage.class.getPermittedSubclasses()),
                MESSAGES.stream().map(Object::getClass).collect(Collectors.toSet()));
        for (ControlMessage message : MESSAGES) {
            byte[] frame = encode(message);
            for (int split = 1; split < frame.length; split++) {
                assertEquals(
                        message, decode(Arrays.copyOf(frame, split), Arrays.copyOfRange(frame, split, frame.length)));
            }
        }
    }

    @Test
    void additionsOfALaterReleaseAreIgnored() {
        ControlMessage heartbeat = new ControlMessage.Heartbeat(7, true);
        byte[] longer = Arrays.copyOf(encode(heartbeat), encode(heartbeat).length + 3);
        longer[3] += 3;

        assertEquals(heartbeat, decode(new byte[] {0, 0, 0, 2, 99, 1}, longer));
    }

    @Test
    void aFrameOverTheLimitIsRefusedBeforeItIsBuffered() {
        assertNull(decode(new byte[] {0, 0, 4, 0}));
        assertThrows(CorruptedFrameException.class, () -> decode(new byte[] {0, 0, 4, 1}));
        assertThrows(CorruptedFrameException.class, () -> decode(new byte[] {-1, -1, -1, -1}));
    }

    @Test
    void controlCharactersFromThePeerAreEscaped() {
        String reason = String.valueOf(decode(encode(new ControlMessage.Refused("a\nb\u001b[2J"))));

        assertFalse(reason.chars().anyMatch(Character::isISOControl), reason);
    }

    @Test
    void damagedFramesCauseOnlyTheDocumentedException() {
        Random random = new Random(29);
        int refused = 0;
        for (int round = 0; round < 5000; round++) {
            byte[] frame = encode(MESSAGES.get(random.nextInt(MESSAGES.size())));
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                frame[3 + random.nextInt(frame.length - 3)] = (byte) random.nextInt();
            }
            try {
                decode(frame);
            } catch (CorruptedFrameException expected) {
                refused++;
            }
        }
        assertTrue(refused > 500, "refused " + refused);
    }

    @Test
    void aTokenDetectsEveryWrongCharacterAndIgnoresCaseAndWhiteSpace() {
        EnrollmentToken token = EnrollmentToken.create("ab".repeat(32), new SecureRandom());
        String text = token.encode();

        assertEquals(token, EnrollmentToken.parse(" " + text.toUpperCase(Locale.ROOT) + "\r\n"));
        for (int i = 0; i < text.length(); i++) {
            String wrong = text.substring(0, i) + (text.charAt(i) == 'a' ? 'b' : 'a') + text.substring(i + 1);
            String truncated = text.substring(0, i);
            assertThrows(IllegalArgumentException.class, () -> EnrollmentToken.parse(wrong));
            assertThrows(IllegalArgumentException.class, () -> EnrollmentToken.parse(truncated));
        }
    }

    @Test
    void theGreetingOfAnUnsupportedReleaseIsRefused() {
        ControlMessage hello = new ControlMessage.Hello(1, "id", "instance", "name", "");
        ControlMessage welcome = new ControlMessage.Welcome(new AdvertisedEdgeConfig(
                CLIENT.getAddress(), 443, 5222, 0, 3478, 0, "", 50_000, 65_535, 3000, 0, "", ""));
        Map.of(hello, 2, welcome, 6).forEach((message, newBytes) -> {
            EmbeddedChannel channel = new EmbeddedChannel(new ControlCodec(ControlCodec.MAX_GREETING_BYTES));
            channel.writeOutbound(message);
            ByteBuf frame = channel.readOutbound();
            frame.setInt(0, frame.getInt(0) - newBytes).writerIndex(frame.writerIndex() - newBytes);
            assertThrows(ControlCodec.MissingFieldsException.class, () -> channel.writeInbound(frame));
        });
    }
}

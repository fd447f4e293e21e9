package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.state.TestMachine.A;
import static org.trestle.cluster.state.TestMachine.utf8;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.log.LaterReleaseException;
import org.trestle.cluster.sim.Gen;
import org.trestle.cluster.sim.Property;
import org.trestle.cluster.state.StateMachineResult.Status;

final class CommandCodecTest {
    private static final List<Command> ONE_OF_EACH = List.of(
            new Command.Write(Change.of()
                    .put("users", "alice", utf8("key"), Change.ABSENT)
                    .delete("users", "bob", 300)
                    .put("settings", "ü🙂", new byte[0])
                    .build()),
            new Command.Bind(A, 5, "alice@x", "phone", "s1", new byte[] {1, 2}),
            new Command.Update(A, 1L << 40, "alice@x", "phone", "s1", new byte[0]),
            new Command.Unbind("alice@x", "phone", "s1"),
            new Command.Attach(A, 5, "cb1.x", "c1"),
            new Command.Detach("cb1.x", "c1"),
            new Command.Detach("cb1.x", "c1", true),
            new Command.NodeUp(TestMachine.member(A, 1)),
            new Command.NodeRecovered(TestMachine.member(A, 1)),
            new Command.WriteInEpoch(
                    A, 5, Change.of().put("users", "alice", utf8("key")).build()),
            new Command.WriteInEpoch(
                    A,
                    5,
                    new Command.SessionName("alice@x", "s1"),
                    Change.of().put("users", "alice", utf8("key")).build()),
            new Command.NodeLost(A, 5),
            new Command.NodeGone(A),
            new Command.BindFree(new Command.Bind(A, 5, "alice@x", "phone", "s2", new byte[] {1}), "s1"),
            new Command.WriteStaged("a", 300),
            new Command.MoveFrom(new Command.Move(A, 5, "alice@x", "phone", "s1"), TestMachine.B, true),
            new Command.Move(A, 6, "alice@x", "phone", "s1"),
            new Command.WriteStagedInEpoch(A, 7, new Command.WriteStaged("a", 2)),
            new Command.WriteRecords(
                    new Command.Write(new Change(List.of(), List.of(utf8("r")), 8, List.of())),
                    new byte[LatestStoreWritePosition.SEED_BYTES]),
            new Command.Write(new Change(
                    List.of(),
                    List.of(),
                    0,
                    List.of(
                            new Precondition.Version("t", "k", 1),
                            new Precondition.Exists("t", "k"),
                            new Precondition.NumberReached("t", "k", 2),
                            new Precondition.Count("t", "k", RowFilter.ALL, 3, 4),
                            new Precondition.Count("t", "k", new RowFilter.FieldPrefix(5, "f"), 3, 4),
                            new Precondition.Range("t", "k", new RowFilter.SimilarKey("s"), 6, 7),
                            new Precondition.Range("t", "k", new RowFilter.TextField("x"), 6, 7)))));

    /** The expected bytes were written by release 1.7.0. */
    @Test
    void theEncodingNeverChanges() {
        assertEquals(
                Set.of(Command.class.getPermittedSubclasses()),
                ONE_OF_EACH.stream().map(Object::getClass).collect(Collectors.toSet()));
        assertEquals(
                """
                01010305757365727305616c6963650100036b657905757365727303626f62ad02010873657474696e677306c3bcf09f9982\
                000000
                010200000000000000a10507616c69636540780570686f6e65027331020102
                010300000000000000a180808080802007616c69636540780570686f6e6502733100
                010407616c69636540780570686f6e65027331
                010500000000000000a105056362312e78026331
                0106056362312e78026331
                0118056362312e78026331
                010700000000000000a1056e6f6465310831302e302e302e31aa290831302e302e302e31e628
                011100000000000000a1056e6f6465310831302e302e302e31aa290831302e302e302e31e628
                011000000000000000a1050105757365727305616c6963650000036b6579
                011700000000000000a10507616c69636540780273310105757365727305616c6963650000036b6579
                010800000000000000a105
                010900000000000000a1
                010a00000000000000a10507616c69636540780570686f6e650273320101027331
                010b0161ac02
                010d00000000000000a10507616c69636540780570686f6e6502733100000000000000b201
                010c00000000000000a10607616c69636540780570686f6e65027331
                011600000000000000a107016102
                0114010020000000000000000000000000000000000000000000000000000000000000000008010172
                0101ff7f070174016b01010174016b020174016b05000000020174016b030003040174016b030105016603040174016b0402\
                017306070174016b04030178060700
                """,
                ONE_OF_EACH.stream()
                        .map(CommandCodec::encode)
                        .map(bytes -> HexFormat.of().formatHex(bytes) + "\n")
                        .collect(Collectors.joining()));
    }

    @Test
    void everyCommandSurvivesARoundTrip() throws IOException {
        for (Command command : ONE_OF_EACH) {
            byte[] encoded = CommandCodec.encode(command);
            Command decoded = CommandCodec.decode(encoded);
            assertEquals(command.getClass(), decoded.getClass());
            assertArrayEquals(encoded, CommandCodec.encode(decoded));
        }
        Command.Bind bind = (Command.Bind) CommandCodec.decode(CommandCodec.encode(ONE_OF_EACH.get(1)));
        assertEquals(A, bind.node());
        assertEquals(5, bind.epoch());
        assertEquals("alice@x/phone s1", bind.account() + "/" + bind.resource() + " " + bind.session());
        assertArrayEquals(new byte[] {1, 2}, bind.attributes());
    }

    @Test
    void aTruncatedOrOverlongCommandIsRejected() {
        for (Command command : ONE_OF_EACH) {
            byte[] encoded = CommandCodec.encode(command);
            for (int length = 0; length < encoded.length; length++) {
                assertRejected(Arrays.copyOf(encoded, length));
            }
            assertRejected(Arrays.copyOf(encoded, encoded.length + 1));
        }
        assertRejected(new byte[StateLimits.COMMAND_BYTES + 1]);
    }

    @Test
    void aCompressedCommandIsRestoredOrRejectedIfItIsDamaged() throws IOException {
        Random random = new Random(1);
        for (int round = 0; round < 300; round++) {
            byte[] text = new byte[200 + random.nextInt(round % 30 == 0 ? 100_000 : 500)];
            for (int i = 0; i < text.length; i++) {
                text[i] = (byte) random.nextInt(1 + round % 256);
            }
            byte[] encoded = CommandCodec.encode(new Command.Write(
                    Change.of().put("t", "a", text).put("t", "b", text).build()));
            byte[] compressed = CommandCompression.compress(encoded);
            assertArrayEquals(encoded, CommandCodec.encode(CommandCodec.decode(compressed)));
            assertTrue(text.length > 1_000 || compressed.length < encoded.length, "round " + round);

            assertRejected(Arrays.copyOf(compressed, compressed.length - 1));
            compressed[2 + random.nextInt(Math.min(40, compressed.length - 2))] = (byte) random.nextInt(256);
            survives(compressed);
        }
    }

    @Test
    void anUnknownVersionOrKindIsNotSkipped() {
        ClusterState state = new ClusterState(Long.MAX_VALUE);
        byte[] encoded = CommandCodec.encode(new Command.NodeGone(A));
        encoded[0] = 2;
        assertThrows(LaterReleaseException.class, () -> state.apply(1, encoded));
        encoded[0] = 1;
        encoded[1] = 99;
        assertThrows(LaterReleaseException.class, () -> state.apply(1, encoded));
        assertEquals(0, state.appliedIndex());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void arbitraryBytesAreAnsweredOrLeftToALaterRelease() {
        Property.forAll(1, 20_000, Gen.bytes(40), CommandCodecTest::survives);
        Property.forAll(1, 20_000, CommandCodecTest::damaged, CommandCodecTest::survives);
    }

    private static byte[] damaged(Random random) {
        byte[] encoded = CommandCodec.encode(ONE_OF_EACH.get(random.nextInt(ONE_OF_EACH.size())));
        for (int i = random.nextInt(3); i >= 0; i--) {
            encoded[random.nextInt(encoded.length)] = (byte) random.nextInt(256);
        }
        encoded[0] = 1;
        return encoded;
    }

    private static void survives(byte[] command) {
        ClusterState state = new ClusterState(Long.MAX_VALUE);
        try {
            assertEquals(1, StateMachineResult.decode(state.apply(1, command)).index());
            assertEquals(1, state.appliedIndex());
        } catch (LaterReleaseException unknown) {
            assertEquals(new ClusterState(Long.MAX_VALUE).digest(), state.digest());
            assertEquals(0, state.appliedIndex());
        }
    }

    @Test
    void hugeLengthFieldsAllocateNoMemory() throws IOException {
        assertRejected(header(1, StateLimits.CHANGE_OPS + 1L));
        assertRejected(header(1, StateLimits.CHANGE_OPS));
        assertRejected(header(1, Long.MAX_VALUE));
        assertRejected(new byte[] {1, 1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, 0});
    }

    private static byte[] header(int kind, long count) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeByte(CommandCodec.VERSION);
        out.writeByte(kind);
        StateEncoding.number(out, count);
        return bytes.toByteArray();
    }

    @Test
    void oversizedCommandsAreRefusedBeforeSending() {
        refused(Change.of().put("t", "k".repeat(StateLimits.KEY_BYTES + 1), new byte[0]));
        refused(Change.of().put("t", "ü".repeat(StateLimits.KEY_BYTES / 2 + 1), new byte[0]));
        refused(Change.of().put("t", "", new byte[0]));
        refused(Change.of().put("t", "\ud800", new byte[0]));
        refused(Change.of().put("t".repeat(StateLimits.TABLE_BYTES + 1), "k", new byte[0]));
        refused(Change.of().put("t", "k", new byte[StateLimits.VALUE_BYTES + 1]));
        refused(Change.of().put("t", "k", new byte[0], -2));
        Change.Builder many = Change.of();
        for (int i = 0; i <= StateLimits.CHANGE_OPS; i++) {
            many.put("t", "k" + i, new byte[0]);
        }
        refused(many);
        refused(Change.of()
                .put("t", "1", new byte[StateLimits.VALUE_BYTES])
                .put("t", "2", new byte[StateLimits.VALUE_BYTES]));
        CommandCodec.encode(new Command.Write(Change.of()
                .put("t", "k".repeat(StateLimits.KEY_BYTES), new byte[StateLimits.VALUE_BYTES])
                .build()));
        assertThrows(
                IllegalArgumentException.class,
                () -> CommandCodec.encode(
                        new Command.Bind(A, 1, "a", "r", "s", new byte[StateLimits.ATTRIBUTES_BYTES + 1])));
        assertThrows(
                IllegalArgumentException.class,
                () -> CommandCodec.encode(new Command.Attach(A, 1, "d", "c".repeat(StateLimits.SESSION_BYTES + 1))));
    }

    private static void refused(Change.Builder change) {
        assertThrows(IllegalArgumentException.class, () -> CommandCodec.encode(new Command.Write(change.build())));
    }

    private static void assertRejected(byte[] command) {
        ClusterState state = new ClusterState(Long.MAX_VALUE);
        String before = state.digest();
        StateMachineResult reply = StateMachineResult.decode(state.apply(7, command));
        assertEquals(Status.REJECTED, reply.status());
        assertEquals(7, reply.index());
        assertTrue(reply.detail().startsWith("malformed command: "), reply.detail());
        assertEquals(before, state.digest());
    }

    @Test
    void unicodeTextSurvivesARoundTripAndInvalidBytesAreRejected() throws IOException {
        for (String key : List.of("plain", "Zoë", "会議", "\uD83D\uDCDE", "meant \uFFFD")) {
            byte[] encoded = CommandCodec.encode(new Command.Detach(key, "c"));
            assertEquals(new Command.Detach(key, "c"), CommandCodec.decode(encoded));
            for (int wrong : new int[] {0xFF, 0xC0, 0x80}) {
                encoded[3] = (byte) wrong; // after version, kind and length
                assertRejected(encoded);
            }
        }
    }

    @Test
    void aMalformedReplyIsARejection() {
        for (Status status : Status.values()) {
            for (String detail : List.of("", "x", "Zoë")) {
                StateMachineResult reply = new StateMachineResult(status, 300, detail);
                assertEquals(reply, StateMachineResult.decode(reply.encode()));
            }
        }
        assertEquals(Status.REJECTED, StateMachineResult.decode(new byte[0]).status());
        assertEquals(
                Status.REJECTED, StateMachineResult.decode(new byte[] {99, 1}).status());
    }
}

package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.RaftResponse.Status;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.raft.RaftCodec.Envelope;

final class RaftCodecTest {
    private final Random random = new Random(1);

    private byte[] bytes() {
        byte[] bytes = new byte[random.nextInt(40)];
        random.nextBytes(bytes);
        return bytes;
    }

    private PrimitiveOperation batch() {
        return new PrimitiveOperation(RaftClientSession.APPLY_BATCH, bytes());
    }

    private long number() {
        return random.nextLong(Long.MAX_VALUE);
    }

    private List<Object> frequentMessages() {
        List<RaftLogEntry> entries = new ArrayList<>();
        for (int count = random.nextInt(4); count > 0; count--) {
            entries.add(new CommandEntry(number(), number(), number(), number(), batch()));
        }
        return List.of(
                new AppendRequest(number(), "00000000000000aa", number(), number(), entries, number()),
                new AppendResponse(Status.OK, null, number(), random.nextBoolean(), number()),
                new CommandRequest(number(), number(), batch()),
                new CommandResponse(Status.OK, null, number(), number(), bytes(), number()));
    }

    /** Atomix's serialization writes every field, so it reveals a field that the compact version loses or swaps. */
    @Test
    void theCompactVersionPreservesEveryField() {
        for (int round = 0; round < 200; round++) {
            for (Object message : frequentMessages()) {
                Envelope sent = new Envelope(message, number(), number());
                byte[] compact = RaftCodec.encode(sent);
                assertTrue(RaftCodec.isCompact(compact));
                Envelope received = RaftCodec.decode(compact);
                assertArrayEquals(
                        RaftCodec.encode(message, sent.first(), sent.second()),
                        RaftCodec.encode(received.message(), received.first(), received.second()));
            }
        }
    }

    @Test
    void errorsAndOtherEntriesKeepTheFirstVersion() {
        RaftError error = new RaftError(RaftError.Type.NO_LEADER, "no leader");
        List<RaftLogEntry> entries = new ArrayList<>();
        entries.add(new CommandEntry(1, 2, 3, 4, batch()));
        entries.add(new InitializeEntry(1, 2));
        for (Object message : List.of(
                new CommandResponse(Status.ERROR, error, 0, 0, null, 0),
                new AppendResponse(Status.ERROR, error, 0, false, 0),
                new AppendRequest(1, "00000000000000aa", 0, 0, entries, 0))) {
            assertFalse(RaftCodec.isCompact(RaftCodec.encode(new Envelope(message, 0, 0))));
        }
    }

    @Test
    void aTruncatedMessageIsRejected() {
        for (Object message : frequentMessages()) {
            byte[] whole = RaftCodec.encode(new Envelope(message, 0, 0));
            for (int length = 0; length < whole.length; length++) {
                byte[] truncated = Arrays.copyOf(whole, length);
                RuntimeException failure = assertThrows(RuntimeException.class, () -> RaftCodec.decode(truncated));
                assertTrue(failure instanceof IllegalArgumentException || failure instanceof BufferUnderflowException);
            }
        }
    }

    @Test
    void aDamagedLengthCannotCauseALargeAllocation() {
        int rejected = 0;
        for (int round = 0; round < 2000; round++) {
            for (Object message : frequentMessages()) {
                byte[] damaged = RaftCodec.encode(new Envelope(message, 0, 0));
                damaged[random.nextInt(1, damaged.length)] = (byte) random.nextInt();
                try {
                    // A damaged byte of the leader's ID decodes to a replacement character of three bytes.
                    int length = RaftCodec.encode(RaftCodec.decode(damaged)).length;
                    assertTrue(length <= 3 * damaged.length);
                } catch (IllegalArgumentException | BufferUnderflowException malformed) {
                    rejected++;
                }
            }
        }
        assertTrue(rejected > 0);
    }
}

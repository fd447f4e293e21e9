package org.trestle.cluster.raft;

import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the four messages that commit a batch, which Atomix's reflective serialization makes expensive. A message is
 * one byte for its type, followed by its fields. Numbers are big-endian, and an array is preceded by its length.
 */
final class CompactRaftCodec {
    private static final byte APPEND_REQUEST = 1;
    private static final byte APPEND_RESPONSE = 2;
    private static final byte COMMAND_REQUEST = 3;
    private static final byte COMMAND_RESPONSE = 4;

    private CompactRaftCodec() {}

    /**
     * Returns a buffer with room for the header of {@link RaftCodec}, followed by the encoded message, or null for a message that this format cannot
     * express, such as an error or a configuration change.
     */
    static @Nullable ByteBuffer encode(Object message) {
        if (message instanceof AppendRequest request) {
            return appendRequest(request);
        } else if (message instanceof AppendResponse response && isSuccess(response)) {
            return start(APPEND_RESPONSE, 2 * Long.BYTES + 1)
                    .putLong(response.term())
                    .put((byte) (response.succeeded() ? 1 : 0))
                    .putLong(response.lastLogIndex());
        } else if (message instanceof CommandRequest request && isBatch(request.operation())) {
            byte[] batch = request.operation().value();
            ByteBuffer out = start(COMMAND_REQUEST, 2 * Long.BYTES + size(batch))
                    .putLong(request.session())
                    .putLong(request.sequenceNumber());
            return put(out, batch);
        } else if (message instanceof CommandResponse response && isSuccess(response) && response.result() != null) {
            ByteBuffer out = start(COMMAND_RESPONSE, 3 * Long.BYTES + size(response.result()))
                    .putLong(response.index())
                    .putLong(response.eventIndex());
            return put(out, response.result()).putLong(response.lastSequenceNumber());
        }
        return null;
    }

    private static @Nullable ByteBuffer appendRequest(AppendRequest request) {
        byte[] leader = request.leader().id().getBytes(StandardCharsets.UTF_8);
        int size = 4 * Long.BYTES + size(leader) + Integer.BYTES;
        for (RaftLogEntry entry : request.entries()) {
            if (!(entry instanceof CommandEntry command && isBatch(command.operation()))) {
                return null;
            }
            size += 4 * Long.BYTES + size(command.operation().value());
        }
        ByteBuffer out = start(APPEND_REQUEST, size).putLong(request.term());
        put(out, leader).putLong(request.prevLogIndex()).putLong(request.prevLogTerm());
        out.putInt(request.entries().size());
        for (RaftLogEntry entry : request.entries()) {
            CommandEntry command = (CommandEntry) entry;
            out.putLong(command.term())
                    .putLong(command.timestamp())
                    .putLong(command.session())
                    .putLong(command.sequenceNumber());
            put(out, command.operation().value());
        }
        return out.putLong(request.commitIndex());
    }

    /** Decodes one message. Throws a runtime exception if it is malformed. */
    static Object decode(ByteBuffer in) {
        byte type = in.get();
        return switch (type) {
            case APPEND_REQUEST ->
                new AppendRequest(
                        in.getLong(),
                        new String(bytes(in), StandardCharsets.UTF_8),
                        in.getLong(),
                        in.getLong(),
                        entries(in),
                        in.getLong());
            case APPEND_RESPONSE ->
                new AppendResponse(RaftResponse.Status.OK, null, in.getLong(), in.get() == 1, in.getLong());
            case COMMAND_REQUEST -> new CommandRequest(in.getLong(), in.getLong(), batch(in));
            case COMMAND_RESPONSE ->
                new CommandResponse(RaftResponse.Status.OK, null, in.getLong(), in.getLong(), bytes(in), in.getLong());
            default -> throw new IllegalArgumentException("a Raft message of unknown type " + type);
        };
    }

    private static List<RaftLogEntry> entries(ByteBuffer in) {
        List<RaftLogEntry> entries = new ArrayList<>();
        for (int count = length(in); count > 0; count--) {
            entries.add(new CommandEntry(in.getLong(), in.getLong(), in.getLong(), in.getLong(), batch(in)));
        }
        return entries;
    }

    private static PrimitiveOperation batch(ByteBuffer in) {
        return new PrimitiveOperation(RaftClientSession.APPLY_BATCH, bytes(in));
    }

    private static boolean isBatch(PrimitiveOperation operation) {
        return operation.value() != null
                && operation.id().id().equals(RaftClientSession.APPLY_BATCH.id())
                && operation.id().type() == RaftClientSession.APPLY_BATCH.type();
    }

    private static boolean isSuccess(RaftResponse response) {
        return response.status() == RaftResponse.Status.OK && response.error() == null;
    }

    private static ByteBuffer start(byte type, int size) {
        return ByteBuffer.allocate(RaftCodec.HEADER + 1 + size)
                .position(RaftCodec.HEADER)
                .put(type);
    }

    private static int size(byte[] array) {
        return Integer.BYTES + array.length;
    }

    private static ByteBuffer put(ByteBuffer out, byte[] array) {
        return out.putInt(array.length).put(array);
    }

    private static byte[] bytes(ByteBuffer in) {
        byte[] array = new byte[length(in)];
        in.get(array);
        return array;
    }

    private static int length(ByteBuffer in) {
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException("a Raft message with the invalid length " + length);
        }
        return length;
    }
}

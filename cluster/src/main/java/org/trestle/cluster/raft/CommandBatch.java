package org.trestle.cluster.raft;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.log.LaterReleaseException;

/**
 * The payload of one log entry: consecutively numbered commands of one node. A resent batch is byte-identical, so the
 * numbers are sufficient to detect duplicates.
 *
 * @param node the node that submitted the commands
 * @param session the number of the first Raft session that the node opened after its start; it is higher after each
 *     restart
 * @param first the number of the first command within the session, starting at 1
 * @param kind the type of the commands
 * @param commands the commands, in order
 */
record CommandBatch(long node, long session, long first, Kind kind, List<byte[]> commands) {
    static final byte VERSION = 1;
    private static final int HEADER = 1 + 1 + 8 + 8 + 8 + 4;

    /** The type of the commands in a batch. */
    enum Kind {
        /** Commands of the state machine. */
        COMMANDS(1),
        /** No content; the entry only obtains a log index. */
        BARRIER(2),
        /** Node ids that may never join again. */
        RETIRE(3);

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }

        private static Kind of(byte code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new LaterReleaseException("a batch of kind " + code);
        }
    }

    CommandBatch {
        commands = List.copyOf(commands);
    }

    long last() {
        return first + commands.size() - 1;
    }

    byte[] encode() {
        int size = HEADER;
        for (byte[] command : commands) {
            size += 4 + command.length;
        }
        ByteBuffer out = ByteBuffer.allocate(size)
                .put(VERSION)
                .put(kind.code)
                .putLong(node)
                .putLong(session)
                .putLong(first)
                .putInt(commands.size());
        for (byte[] command : commands) {
            out.putInt(command.length).put(command);
        }
        return out.array();
    }

    static CommandBatch decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        byte version = in.get();
        if (version != VERSION) {
            throw new LaterReleaseException("a batch of format " + version);
        }
        Kind kind = Kind.of(in.get());
        long node = in.getLong();
        long session = in.getLong();
        long first = in.getLong();
        return new CommandBatch(node, session, first, kind, list(in));
    }

    /** Encodes one result per command, in the same layout as the commands. */
    static byte[] encodeResults(List<byte[]> results) {
        int size = 4;
        for (byte[] result : results) {
            size += 4 + result.length;
        }
        ByteBuffer out = ByteBuffer.allocate(size).putInt(results.size());
        for (byte[] result : results) {
            out.putInt(result.length).put(result);
        }
        return out.array();
    }

    static List<byte[]> decodeResults(byte[] bytes) {
        return list(ByteBuffer.wrap(bytes));
    }

    private static List<byte[]> list(ByteBuffer in) {
        int count = in.getInt();
        if (count < 0 || count > in.remaining() / 4) {
            throw new IllegalArgumentException("a batch that claims " + count + " commands");
        }
        List<byte[]> list = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            byte[] one = new byte[in.getInt()];
            in.get(one);
            list.add(one);
        }
        return list;
    }
}

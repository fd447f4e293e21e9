package org.trestle.cluster.raft;

import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.utils.serializer.Serializer;
import java.nio.ByteBuffer;

/**
 * Encodes a Raft message as a version, two metadata fields, and the message in Atomix's serialization, which accepts
 * only the classes of its protocol.
 */
final class RaftCodec {
    static final byte VERSION = 1;
    private static final Serializer SERIALIZER = Serializer.using(RaftNamespaces.RAFT_PROTOCOL);
    private static final int HEADER = 1 + 8 + 8;

    /**
     * A message with its metadata.
     *
     * @param message one of Atomix's protocol classes
     * @param first in an append, the nanoseconds since the leader's last quorum contact; in a poll, 1 if the leader
     *     refuses connections; in a client response, the leader's term
     * @param second in a client response, the leader's commit index
     */
    record Envelope(Object message, long first, long second) {}

    private RaftCodec() {}

    static byte[] encode(Object message, long first, long second) {
        byte[] body = SERIALIZER.encode(message);
        return ByteBuffer.allocate(HEADER + body.length)
                .put(VERSION)
                .putLong(first)
                .putLong(second)
                .put(body)
                .array();
    }

    static Envelope decode(byte[] bytes) {
        if (bytes.length < HEADER || bytes[0] != VERSION) {
            throw new IllegalArgumentException("a Raft message of an unknown version");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes, 1, bytes.length - 1);
        long first = in.getLong();
        long second = in.getLong();
        byte[] body = new byte[in.remaining()];
        in.get(body);
        return new Envelope(SERIALIZER.decode(body), first, second);
    }
}

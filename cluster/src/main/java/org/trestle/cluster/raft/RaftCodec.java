package org.trestle.cluster.raft;

import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.InstallResponse;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.utils.serializer.Serializer;
import java.nio.ByteBuffer;

/**
 * Encodes Raft messages. A message consists of a format version, two metadata fields, and the body. The body normally
 * uses Atomix's serialization, which accepts only the classes of its protocol. The most frequent messages also have a
 * compact format ({@link CompactRaftCodec}).
 */
final class RaftCodec {
    static final byte VERSION = 1;

    /**
     * The value of {@link Envelope#second} in a request without a lease limit. Release 1.6.0 answers a request with 0 only
     * in Atomix's serialization.
     */
    static final long READS_COMPACT = 1;

    /** The value of {@link Envelope#first} in a response whose second field is a reading for {@link MemberClocks}. */
    static final long HAS_CLOCK = -1;

    private static final byte COMPACT_VERSION = 2;
    private static final Serializer SERIALIZER = Serializer.using(AtomixSerialization.PROTOCOL);
    static final int HEADER = 1 + 8 + 8;

    /**
     * A Raft message with two metadata fields, whose meaning depends on the type of the message.
     *
     * @param message an instance of one of Atomix's protocol classes
     * @param first in an append request, the nanoseconds since the leader's last quorum contact; in a pre-vote request,
     *     1 if the leader refuses connections; in a response to a client, the leader's term
     * @param second in a response to a client, the leader's commit index; in a request, either {@link #READS_COMPACT}
     *     or a {@linkplain MemberClocks#leaseLimit lease limit}. A request of a node to itself has 0
     */
    record Envelope(Object message, long first, long second) {
        static Envelope ofRequest(Object message, long note, long leaseLimit) {
            return new Envelope(message, note, leaseLimit == MemberClocks.NO_LIMIT ? READS_COMPACT : leaseLimit);
        }

        long leaseLimit() {
            return second == 0 || second == READS_COMPACT ? MemberClocks.NO_LIMIT : second;
        }

        boolean hasClock() {
            return first == HAS_CLOCK;
        }
    }

    private RaftCodec() {}

    /** Returns whether a response carries its sender's clock. Votes do, so that a new leader's first message renews leases. */
    static boolean carriesClock(Object response) {
        return response instanceof AppendResponse
                || response instanceof InstallResponse
                || response instanceof VoteResponse;
    }

    static byte[] encode(Object message, long first, long second) {
        byte[] body = SERIALIZER.encode(message);
        return ByteBuffer.allocate(HEADER + body.length)
                .put(VERSION)
                .putLong(first)
                .putLong(second)
                .put(body)
                .array();
    }

    /** Encodes a message in the compact format if its type has one, and otherwise with Atomix's serialization. */
    @SuppressWarnings("ByteBufferBackingArray") // The compact codec allocates a buffer of exactly the right size.
    static byte[] encode(Envelope envelope) {
        ByteBuffer compact = CompactRaftCodec.encode(envelope.message());
        if (compact == null) {
            return encode(envelope.message(), envelope.first(), envelope.second());
        }
        compact.rewind().put(COMPACT_VERSION).putLong(envelope.first()).putLong(envelope.second());
        return compact.array();
    }

    static boolean isCompact(byte[] bytes) {
        return bytes.length > 0 && bytes[0] == COMPACT_VERSION;
    }

    static Envelope decode(byte[] bytes) {
        if (bytes.length < HEADER || (bytes[0] != VERSION && !isCompact(bytes))) {
            throw new IllegalArgumentException("a Raft message of an unknown version");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes, 1, bytes.length - 1);
        long first = in.getLong();
        long second = in.getLong();
        if (isCompact(bytes)) {
            return new Envelope(CompactRaftCodec.decode(in), first, second);
        }
        byte[] body = new byte[in.remaining()];
        in.get(body);
        return new Envelope(SERIALIZER.decode(body), first, second);
    }
}

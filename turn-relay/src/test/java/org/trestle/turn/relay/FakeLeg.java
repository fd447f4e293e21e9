package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** A leg that queues the messages sent to its client. */
final class FakeLeg extends TurnClientTransport {
    final Queue<byte[]> received = new ArrayDeque<>();
    boolean isKept;
    boolean closed;

    @Nullable
    PeerConnection spliced;

    FakeLeg(FiveTuple fiveTuple) {
        super(fiveTuple);
    }

    @Override
    public void send(ByteBuf message) {
        received.add(TestBuffers.take(message));
    }

    @Override
    public void close() {
        closed = true;
    }

    @Override
    public void retained() {
        isKept = true;
    }

    @Override
    public void released() {
        isKept = false;
    }

    @Override
    public void splice(PeerConnection peer) {
        spliced = peer;
    }
}

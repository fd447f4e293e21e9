package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;

/** Converts buffers to arrays. */
final class TestBuffers {

    /** The readable bytes of {@code buffer}, which is released. */
    static byte[] take(ByteBuf buffer) {
        byte[] bytes = new byte[buffer.readableBytes()];
        buffer.readBytes(bytes);
        buffer.release();
        return bytes;
    }

    private TestBuffers() {}
}

package org.trestle.xmpp.stream.transport.bosh;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.BufferUsageListener;

/** Buffers the output of a BOSH session until a response can carry it, and reports its memory. Confined to the session's loop. */
final class BoshOutput {
    private static final int INITIAL_BYTES = 1024;

    private @Nullable ByteBuf pending;
    private @Nullable BufferUsageListener listener;
    private boolean closed;

    void write(String xml) {
        ByteBufUtil.writeUtf8(buffer(), xml);
        report();
    }

    void write(Stanza stanza) {
        stanza.encodeStandalone(buffer());
        report();
    }

    private ByteBuf buffer() {
        if (pending == null) {
            pending = Unpooled.buffer(INITIAL_BYTES);
        }
        return pending;
    }

    boolean isEmpty() {
        return pending == null;
    }

    int readableBytes() {
        return pending == null ? 0 : pending.readableBytes();
    }

    int capacityBytes() {
        return pending == null ? 0 : pending.capacity();
    }

    /** Removes and returns the buffered output, or returns null if there is none. */
    @Nullable
    ByteBuf drain() {
        ByteBuf drained = pending;
        pending = null;
        report();
        return drained;
    }

    /** Discards the buffered output, and reports its memory as freed. */
    void close() {
        closed = true;
        drain();
    }

    /**
     * Reports the buffer's memory to {@code next} from now on. The previous listener gets a last report of zero bytes.
     */
    void watch(BufferUsageListener next) {
        if (listener != null) {
            listener.heapOutput(0);
        }
        listener = next;
        report();
    }

    private void report() {
        if (listener != null) {
            listener.heapOutput(closed ? 0 : capacityBytes());
        }
    }
}

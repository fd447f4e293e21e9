package org.trestle.deploy.simulation.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One end of a simulated TCP connection of a client, a component or another server. Its output leaves the send buffer while the
 * peer's receive buffer has room. A buffer that has any room takes a whole write, so no stanza is split.
 */
public final class SimSocket {
    private static final byte[] END = new byte[0];
    private static final long UNLIMITED = Long.MAX_VALUE;

    /** Receives the input of a socket, outside all processes. */
    public interface Reader {
        void read(byte[] bytes);

        void closed();

        /** Called when the send buffer may have room again. */
        default void writable() {}

        /** Returns whether the input stays in the receive buffer until the reader calls {@link SimSocket#consume}. */
        default boolean consumesLater() {
            return false;
        }
    }

    private final SimWire output;
    private final long bufferBytes;
    private final Deque<byte[]> unsent = new ArrayDeque<>(2);
    private final Deque<byte[]> arrived = new ArrayDeque<>(2);
    private SimSocket peer = this;
    private @Nullable Reader reader;
    private @Nullable Consumer<byte[]> observer;
    private long unsentBytes;

    /** The output that is in flight or in the peer's receive buffer. */
    private long unreadBytes;

    /** How much the reader may still get. It is negative after a write that was larger than the allowance. */
    private long allowanceBytes = UNLIMITED;

    private boolean isUpdatingWindow;
    private boolean closed;
    private boolean vanished;

    private SimSocket(World world) {
        output = new SimWire(world, () -> false);
        bufferBytes = world.socketBufferBytes();
    }

    /** Creates a connection, and returns one of its ends. */
    public static SimSocket connect(World world) {
        SimSocket one = new SimSocket(world);
        one.peer = new SimSocket(world);
        one.peer.peer = one;
        return one;
    }

    public SimSocket peer() {
        return peer;
    }

    public void reader(Reader newReader) {
        reader = newReader;
    }

    /** Passes everything that is written to this end to {@code tracer}. */
    public void observe(Consumer<byte[]> tracer) {
        observer = tracer;
    }

    /** Returns whether the send buffer has room. */
    boolean isWritable() {
        return unsentBytes < bufferBytes;
    }

    /** Sends the bytes. Those for which the send buffer has no room wait, as in the output queue of a client library. */
    public void write(byte[] bytes) {
        if (observer != null) {
            observer.accept(bytes);
        }
        enqueue(bytes);
    }

    /** Closes this end. The peer notices that after it has read all data. */
    public void close() {
        enqueue(END);
        closed = true;
    }

    /** Closes this end without notice to the peer, and loses the send buffer and some of the data in flight. */
    public void vanish() {
        unsent.clear();
        output.loseTail();
        closed = true;
        vanished = true;
    }

    /** Breaks the connection as a firewall does. Both ends learn that at once, and lose what they have not read. */
    public void reset() {
        for (SimSocket end : List.of(this, peer)) {
            if (!end.closed) {
                end.vanish();
                end.reader.closed();
            }
        }
    }

    public boolean isClosed() {
        return closed;
    }

    /** Returns whether this end is closed, and its kernel still runs. */
    public boolean answersWithReset() {
        return closed && !vanished;
    }

    /** Lets the reader get about this much more input. The rest stays in the buffers. */
    public void limitReading(long bytes) {
        allowanceBytes = Math.min(allowanceBytes, 0) + bytes;
        deliver();
    }

    /** Ends {@link #limitReading}. */
    public void readFreely() {
        allowanceBytes = UNLIMITED;
        deliver();
    }

    /** Frees room in the receive buffer. A peer that waits for it learns that with the next packet. */
    void consume(int bytes) {
        peer.unreadBytes -= bytes;
        if (!peer.unsent.isEmpty() && !isUpdatingWindow) {
            isUpdatingWindow = true;
            output.send(() -> {
                isUpdatingWindow = false;
                peer.transmit();
                if (!peer.closed && peer.reader != null) {
                    peer.reader.writable();
                }
            });
        }
    }

    private void enqueue(byte[] bytes) {
        if (!closed) {
            unsent.add(bytes);
            unsentBytes += bytes.length;
            transmit();
        }
    }

    private void transmit() {
        while (!unsent.isEmpty() && (unreadBytes < bufferBytes || unsent.element() == END)) {
            byte[] bytes = unsent.remove();
            unsentBytes -= bytes.length;
            unreadBytes += bytes.length;
            output.send(() -> peer.arrive(bytes));
        }
    }

    private void arrive(byte[] bytes) {
        if (!closed && reader != null) {
            arrived.add(bytes);
            deliver();
        }
    }

    private void deliver() {
        while (!closed && allowanceBytes > 0 && !arrived.isEmpty()) {
            byte[] bytes = arrived.remove();
            if (bytes == END) {
                reader.closed();
            } else {
                allowanceBytes -= bytes.length;
                if (!reader.consumesLater()) {
                    consume(bytes.length);
                }
                reader.read(bytes);
            }
        }
    }
}

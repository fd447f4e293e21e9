package org.trestle.deploy.simulation.runtime;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One end of a simulated TCP connection of a client, a component or another server. */
public final class SimSocket {
    /** Receives the input of a socket, outside all processes. */
    public interface Reader {
        void read(byte[] bytes);

        void closed();
    }

    private final SimWire output;
    private SimSocket peer = this;
    private @Nullable Reader reader;
    private @Nullable Consumer<byte[]> observer;
    private boolean closed;

    private SimSocket(World world) {
        output = new SimWire(world, () -> false);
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

    public void write(byte[] bytes) {
        if (observer != null) {
            observer.accept(bytes);
        }
        send(target -> target.read(bytes));
    }

    /** Closes this end. The peer notices that after it has read all data. */
    public void close() {
        send(Reader::closed);
        closed = true;
    }

    /** Closes this end without notice to the peer, and loses some of the data in flight to it. */
    public void vanish() {
        output.loseTail();
        closed = true;
    }

    private void send(Consumer<Reader> packet) {
        if (!closed) {
            output.send(() -> {
                if (!peer.closed && peer.reader != null) {
                    packet.accept(peer.reader);
                }
            });
        }
    }
}

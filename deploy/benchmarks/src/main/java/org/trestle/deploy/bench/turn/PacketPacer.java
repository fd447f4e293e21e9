package org.trestle.deploy.bench.turn;

import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Sends single packets at a steady rate. To keep the event loop from sleeping, it registers a socket that is always
 * writable, and sends the due packets on each of its events. Timer and wake-up latency therefore do not affect the
 * measurement. Used only on the load generator's event loop.
 */
final class PacketPacer implements EpollIoHandle {

    /** If the generator falls behind by more than this many packets, it skips the excess instead of sending a burst. */
    private static final int MAX_BURST_PACKETS = 4;

    private final double packetsPerNano;
    private final Runnable packet;
    private final LinuxSocket alwaysReady = LinuxSocket.newSocketDgram(SocketProtocolFamily.INET);
    private final long start = System.nanoTime();
    private @Nullable IoRegistration registration;
    private @Nullable PacketLatencyHistogram delays;
    private long sent;

    private PacketPacer(int packetsPerSecond, Runnable packet) {
        this.packetsPerNano = packetsPerSecond / 1e9;
        this.packet = packet;
    }

    /** Creates a pacer and starts it immediately. The pacer runs {@code packet} each time a packet is due. */
    static PacketPacer start(IoEventLoop loop, int packetsPerSecond, Runnable packet) {
        PacketPacer pacer = new PacketPacer(packetsPerSecond, packet);
        loop.register(pacer).addListener(done -> {
            if (done.isSuccess()) {
                pacer.registration = (IoRegistration) done.getNow();
                pacer.registration.submit(EpollIoOps.EPOLLOUT);
            }
        });
        return pacer;
    }

    @Override
    public void handle(IoRegistration from, IoEvent event) {
        long due = (long) ((System.nanoTime() - start) * packetsPerNano);
        for (long i = Math.max(sent, due - MAX_BURST_PACKETS); i < due; i++) {
            packet.run();
        }
        sent = due;
    }

    /** Sets the histogram that records latencies, or stops recording if it is null. */
    void recordTo(@Nullable PacketLatencyHistogram newHistogram) {
        delays = newHistogram;
    }

    /** Records the arrival of a packet that was sent at {@code sentNanos}. */
    void arrived(long sentNanos) {
        if (delays != null) {
            delays.add(System.nanoTime() - sentNanos);
        }
    }

    @Override
    public FileDescriptor fd() {
        return alwaysReady;
    }

    @Override
    public void close() throws IOException {
        if (registration != null) {
            registration.cancel();
        }
        alwaysReady.close();
    }
}

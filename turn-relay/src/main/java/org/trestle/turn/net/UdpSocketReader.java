package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.epoll.LinuxSocket;
import java.io.IOException;

/**
 * Reads one UDP socket. Each system call reads either several datagrams or, with UDP_GRO, one run of coalesced
 * datagrams from a single sender, which is then split. Must be called only on the event loop.
 */
final class UdpSocketReader {
    private static final int SOL_UDP = 17;
    private static final int UDP_GRO = 104;
    private static final int READS_PER_EVENT = 4;

    /**
     * The maximum number of {@link DatagramReceiveBuffer} slots needed to split one coalesced read (UDP_GRO) into datagrams. The
     * slots must hold up to 64 KiB of data, plus free space for a header in front of each datagram.
     */
    private static final int MAX_SPLIT_SLOTS = 6;

    /** The writable bytes after a datagram, for padding it to a stream frame. */
    private static final int PADDING = 8;

    private final DatagramBatcher loop;
    private final LinuxSocket socket;
    private final boolean ipv6;
    private final boolean headroom;
    private final boolean mayCoalesce;
    private final UdpSocket.Receiver receiver;
    private final ByteBuf view;
    private final UdpGroPolicy coalescing = new UdpGroPolicy();
    private int batch = 2;

    /**
     * Whether coalescing is about to be disabled. Datagrams that are already coalesced must be read first, because the
     * kernel reports segment sizes only while coalescing is enabled.
     */
    private boolean disablingCoalescing;

    UdpSocketReader(
            DatagramBatcher loop,
            LinuxSocket socket,
            boolean ipv6,
            UdpSocket.Options options,
            UdpSocket.Receiver receiver) {
        this.loop = loop;
        this.socket = socket;
        this.ipv6 = ipv6;
        this.headroom = options.headroom();
        this.mayCoalesce = options.runs();
        this.receiver = receiver;
        this.view = loop.memory().bytes();
    }

    /** Returns whether the kernel currently coalesces datagrams. */
    boolean coalesces() {
        return coalescing.on();
    }

    /** Reads a bounded number of pending datagrams. The next event reads the rest. */
    void read() {
        for (int i = 0; i < READS_PER_EVENT && socket.isOpen(); i++) {
            boolean runs = coalescing.on() || disablingCoalescing;
            if (!(runs ? readRuns() : readBatch())) {
                return;
            }
        }
    }

    /** Receives several datagrams in one call. Returns false if no more are pending. */
    private boolean readBatch() {
        loop.reserve(batch);
        DatagramHeaders in = loop.in();
        int slot = loop.memory().used();
        for (int i = slot; i < slot + batch; i++) {
            in.incoming(i, i, 1);
        }
        int requested = batch;
        int count = DatagramSyscalls.recvmmsg(socket.intValue(), ipv6, in.array(), slot, requested);
        if (count <= 0) {
            return false;
        }
        loop.memory().markUsed(count);
        batch = count == requested
                ? Math.min(DatagramBatcher.MAX_RECEIVE_BATCH, 2 * requested)
                : Math.max(2, Math.min(batch, 2 * count));
        int runs = 0;
        long lastLow = 0;
        int lastPort = -1;
        for (int i = slot; i < slot + count; i++) {
            byte[] sender = in.sender(i);
            int senderLength = ipv6 ? 16 : 4;
            long low = DatagramBatcher.low(sender, senderLength);
            int port = in.senderPort(i);
            if (port != lastPort || low != lastLow) {
                runs++;
                lastPort = port;
                lastLow = low;
            }
            int at = DatagramReceiveBuffer.slot(i);
            view.setIndex(at, at + in.length(i));
            receiver.received(view, DatagramBatcher.high(sender, senderLength), low, port);
        }
        if (mayCoalesce && coalescing.shouldEnable(count, runs)) {
            coalesce(true);
        }
        return count == requested;
    }

    /** Receives runs of coalesced datagrams. Returns false if no more are pending. */
    private boolean readRuns() {
        DatagramHeaders in = loop.in();
        for (int read = 0; read < DatagramBatcher.MAX_RECEIVE_BATCH; read++) {
            loop.reserve(1 + MAX_SPLIT_SLOTS);
            int slot = loop.memory().used();
            in.incoming(slot, slot, 1);
            int length = DatagramSyscalls.recvmsg(socket.intValue(), ipv6, in.message(slot));
            if (length < 0) {
                if (disablingCoalescing && length == DatagramSyscalls.EAGAIN) {
                    disablingCoalescing = false;
                    coalesce(false);
                    dropAmbiguous(in, slot);
                }
                return false;
            }
            loop.memory().markUsed(1);
            int datagrams = splitRun(in, slot, length);
            if (!disablingCoalescing && coalescing.shouldDisable(datagrams)) {
                disablingCoalescing = true;
            }
        }
        return true;
    }

    /**
     * Discards the data that arrived between the last read and the disabling of coalescing; usually there is none. The
     * kernel no longer reports segment sizes, so several coalesced datagrams would look like a single one. UDP permits
     * losing datagrams, but not concatenating them.
     */
    private void dropAmbiguous(DatagramHeaders in, int slot) {
        for (int i = 0; i < DatagramBatcher.MAX_RECEIVE_BATCH; i++) {
            in.incoming(slot, slot, 1);
            if (DatagramSyscalls.recvmsg(socket.intValue(), ipv6, in.message(slot)) < 0) {
                return;
            }
        }
    }

    /** Splits coalesced datagrams, passes them to the receiver, and returns their number. */
    private int splitRun(DatagramHeaders in, int slot, int length) {
        byte[] sender = in.sender(slot);
        int senderLength = ipv6 ? 16 : 4;
        long high = DatagramBatcher.high(sender, senderLength);
        long low = DatagramBatcher.low(sender, senderLength);
        int port = in.senderPort(slot);
        int segment = in.segment(slot);
        int start = DatagramReceiveBuffer.slot(slot);
        if (segment == 0 || segment >= length) {
            view.setIndex(start, start + length);
            receiver.received(view, high, low, port);
            return 1;
        }
        int datagrams = 0;
        int copyOffset = 0;
        int end = 0;
        for (int from = 0; from < length; from += segment) {
            int size = Math.min(segment, length - from);
            int at = start + from;
            if (headroom && from > 0) {
                // Each datagram needs free space in front of it for a TURN header. Here that space holds the previous
                // datagram, so copy this datagram elsewhere.
                if (copyOffset == 0 || copyOffset + size > end) {
                    int next = loop.memory().used();
                    loop.memory().markUsed(1);
                    copyOffset = DatagramReceiveBuffer.slot(next);
                    end = copyOffset + DatagramReceiveBuffer.SLOT_BYTES;
                }
                view.setBytes(copyOffset, view, at, size);
                at = copyOffset;
                copyOffset += size + DatagramReceiveBuffer.HEADROOM + PADDING;
            }
            view.setIndex(at, at + size);
            receiver.received(view, high, low, port);
            datagrams++;
        }
        return datagrams;
    }

    private void coalesce(boolean on) {
        try {
            socket.setIntOpt(SOL_UDP, UDP_GRO, on ? 1 : 0);
        } catch (IOException e) {
            coalescing.markUnsupported();
        }
    }
}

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
     * The number of {@link DatagramReceiveBuffer} slots that one coalesced read (UDP_GRO) needs in the worst case. Such
     * a read returns up to 64 KiB, and each of its datagrams is then copied so that it has room for a TURN header in
     * front.
     */
    private static final int MAX_SPLIT_SLOTS = 6;

    /**
     * The number of bytes kept free after each datagram, so that it can be padded in place when it is forwarded over
     * TCP or TLS.
     */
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
     * True while the socket is being drained before UDP_GRO is turned off. Datagrams that the kernel has already
     * coalesced must be read first, because it reports their individual sizes only while UDP_GRO is on.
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

    /**
     * Reads pending datagrams, with a limited number of system calls. Any datagrams that remain are read when epoll
     * next reports the socket as readable.
     */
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
     * Discards any data that arrived just before UDP_GRO was turned off; usually there is none. The kernel may have
     * coalesced several datagrams in that data, but no longer reports their sizes. They would be delivered as one
     * concatenated datagram, which is worse for UDP than losing them.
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
                // Copy the datagram to a free part of the receive buffer. It needs room in front of it for a TURN
                // header, but in the coalesced data it directly follows the previous datagram.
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

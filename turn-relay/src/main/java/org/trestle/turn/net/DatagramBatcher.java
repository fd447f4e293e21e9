package org.trestle.turn.net;

import io.netty.channel.IoEventLoop;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * The receive memory and the send queue of one event loop, shared by all of its UDP sockets. Datagrams received during
 * one iteration of the loop are sent at the end of that iteration, in as few system calls as possible.
 *
 * <p>Must be called only on the event loop.
 */
public final class DatagramBatcher {

    /** The maximum number of datagrams per recvmmsg call. */
    static final int MAX_RECEIVE_BATCH = 64;

    /**
     * The maximum number of datagrams per segmented message. This is the limit in the oldest kernels that support
     * segmentation.
     */
    private static final int MAX_SEGMENTS = 64;

    /**
     * The maximum number of retries of a failed send. Retrying is necessary because the kernel may fail a send only to
     * report an ICMP error about an earlier datagram.
     */
    private static final int MAX_SEND_RETRIES = 3;

    /** The maximum payload of one message: 65,535 bytes less the IPv6 and UDP headers. */
    private static final int MAX_MESSAGE_BYTES = 65_487;

    private static final int MAX_MESSAGES = 128;
    private static final int MAX_IOVECS = 1024;

    private final IoEventLoop executor;
    private final NetCounters counters;
    private final DatagramReceiveBuffer memory = new DatagramReceiveBuffer();
    private final DatagramHeaders in = new DatagramHeaders(DatagramReceiveBuffer.SLOTS, DatagramReceiveBuffer.SLOTS);
    private final DatagramHeaders out = new DatagramHeaders(MAX_MESSAGES, MAX_IOVECS);
    private final DatagramHeaders one = new DatagramHeaders(1, 1);
    private final int[] firstEntry = new int[MAX_MESSAGES];
    private final int[] entries = new int[MAX_MESSAGES];
    private final byte[] address = new byte[16];
    private final DatagramSendQueue outbox = new DatagramSendQueue();
    private final IcmpErrorQueue errors = new IcmpErrorQueue();
    private final Runnable endOfIteration = this::endOfIteration;
    private @Nullable UdpSocket[] dirty = new UdpSocket[64];
    private int dirtyCount;
    private @Nullable TcpClientTransport[] dirtyLegs = new TcpClientTransport[64];
    private int dirtyLegCount;
    private boolean scheduled;

    public DatagramBatcher(IoEventLoop executor, NetCounters counters) {
        this.executor = executor;
        this.counters = counters;
        for (int i = 0; i < DatagramReceiveBuffer.SLOTS; i++) {
            in.setIovec(i, memory.address(DatagramReceiveBuffer.slot(i)), DatagramReceiveBuffer.SLOT_BYTES);
        }
    }

    IoEventLoop executor() {
        return executor;
    }

    NetCounters counters() {
        return counters;
    }

    DatagramReceiveBuffer memory() {
        return memory;
    }

    /**
     * Returns the message headers for batched receive calls. Header {@code i} points to slot {@code i} of this event
     * loop's {@link DatagramReceiveBuffer}.
     */
    DatagramHeaders in() {
        return in;
    }

    IcmpErrorQueue errors() {
        return errors;
    }

    DatagramSendQueue outbox() {
        return outbox;
    }

    /**
     * Schedules {@code socket} to be flushed at the end of the event loop iteration. Called when its send queue becomes
     * non-empty.
     */
    void dirty(UdpSocket socket) {
        if (dirtyCount == dirty.length) {
            dirty = Arrays.copyOf(dirty, 2 * dirtyCount);
        }
        dirty[dirtyCount++] = socket;
        schedule();
    }

    /** Schedules a flush of a connection at the end of the loop iteration. */
    void dirty(TcpClientTransport leg) {
        if (dirtyLegCount == dirtyLegs.length) {
            dirtyLegs = Arrays.copyOf(dirtyLegs, 2 * dirtyLegCount);
        }
        dirtyLegs[dirtyLegCount++] = leg;
        schedule();
    }

    private void schedule() {
        if (!scheduled) {
            scheduled = true;
            executor.execute(endOfIteration);
        }
    }

    private void endOfIteration() {
        scheduled = false;
        sendAll();
        memory.clear();
        for (int i = 0; i < dirtyLegCount; i++) {
            TcpClientTransport leg = dirtyLegs[i];
            dirtyLegs[i] = null;
            if (leg != null) {
                leg.flush();
            }
        }
        dirtyLegCount = 0;
    }

    /**
     * Ensures that this event loop's {@link DatagramReceiveBuffer} has at least {@code slots} free slots. If it has
     * fewer, this method sends all queued datagrams, which frees the whole buffer. Must not be called while a received
     * datagram is being processed, because that datagram could be overwritten.
     */
    void reserve(int slots) {
        if (memory.free() < slots) {
            sendAll();
            memory.clear();
        } else if (outbox.isEmpty()) {
            memory.clear();
        }
    }

    /**
     * Allocates space in this event loop's {@link DatagramReceiveBuffer} and returns its offset. {@code bytes} must not
     * exceed {@link DatagramReceiveBuffer#SLOT_BYTES}. The space is valid until the end of the loop iteration. Must not
     * be called while a received datagram is being processed, because that datagram could be overwritten.
     */
    int allocate(int bytes) {
        if (!memory.fits(bytes)) {
            reserve(1);
        }
        return memory.allocate(bytes);
    }

    /** Sends all queued datagrams. */
    void sendAll() {
        for (int i = 0; i < dirtyCount; i++) {
            UdpSocket socket = dirty[i];
            dirty[i] = null;
            if (socket != null) {
                send(socket);
            }
        }
        dirtyCount = 0;
        outbox.clear();
    }

    /** Sends the queued datagrams of one socket. */
    void send(UdpSocket socket) {
        int entry = socket.takeQueued();
        int longest = socket.runs().maxSegmentBytes();
        int messages = 0;
        int iovecs = 0;
        while (entry != DatagramSendQueue.NONE) {
            if (messages == MAX_MESSAGES || iovecs + 1 > MAX_IOVECS) {
                submit(socket, messages);
                messages = 0;
                iovecs = 0;
            }
            int first = iovecs;
            int start = entry;
            int size = outbox.length[entry];
            int total = 0;
            int count = 0;
            int last = size;
            // Collect datagrams that can be sent as one segmented message. They have the same destination and size,
            // except that the last may be shorter.
            do {
                last = outbox.length[entry];
                out.setIovec(iovecs++, outbox.address[entry], last);
                total += last;
                count++;
                entry = outbox.next[entry];
            } while (entry != DatagramSendQueue.NONE
                    && size <= longest
                    && last == size
                    && count < MAX_SEGMENTS
                    && outbox.length[entry] <= size
                    && outbox.length[entry] > 0
                    && total + outbox.length[entry] <= MAX_MESSAGE_BYTES
                    && iovecs + 1 <= MAX_IOVECS
                    && outbox.sameDestination(start, entry));
            int addressLength = outbox.destination(start, address);
            out.outgoing(
                    messages, first, iovecs - first, address, addressLength, outbox.port[start], count > 1 ? size : 0);
            firstEntry[messages] = start;
            entries[messages] = count;
            messages++;
        }
        submit(socket, messages);
    }

    private void submit(UdpSocket socket, int messages) {
        int sent = 0;
        int attempts = socket.receivesIcmpErrors() ? MAX_SEND_RETRIES : 0;
        while (sent < messages) {
            int result = DatagramSyscalls.sendmmsg(socket.number(), socket.ipv6(), out.array(), sent, messages - sent);
            if (result > 0) {
                sent += result;
                attempts = socket.receivesIcmpErrors() ? MAX_SEND_RETRIES : 0;
            } else if (result == DatagramSyscalls.EAGAIN) {
                socket.dropped(datagrams(sent, messages));
                return;
            } else if (attempts > 0) {
                attempts--;
            } else {
                failed(socket, sent, result);
                sent++;
            }
        }
    }

    private int datagrams(int from, int to) {
        int sum = 0;
        for (int i = from; i < to; i++) {
            sum += entries[i];
        }
        return sum;
    }

    /**
     * Handles the failure to send {@code message}. If it combines several datagrams (UDP segmentation), sends them
     * individually.
     */
    private void failed(UdpSocket socket, int message, int error) {
        if (entries[message] == 1) {
            socket.dropped(1);
            return;
        }
        int entry = firstEntry[message];
        socket.runs().refused(error, outbox.length[entry]);
        for (int i = 0; i < entries[message]; i++) {
            // Resend each datagram on its own, through a spare message header and iovec. The iovec table of the failed
            // batch cannot be reused for this, because the unsent messages of that batch still refer to it.
            single(socket, entry);
            entry = outbox.next[entry];
        }
    }

    private void single(UdpSocket socket, int entry) {
        one.setIovec(0, outbox.address[entry], outbox.length[entry]);
        int addressLength = outbox.destination(entry, address);
        one.outgoing(0, 0, 1, address, addressLength, outbox.port[entry], 0);
        int attempts = socket.receivesIcmpErrors() ? MAX_SEND_RETRIES : 0;
        int result = DatagramSyscalls.sendmmsg(socket.number(), socket.ipv6(), one.array(), 0, 1);
        while (result < 0 && result != DatagramSyscalls.EAGAIN && attempts-- > 0) {
            result = DatagramSyscalls.sendmmsg(socket.number(), socket.ipv6(), one.array(), 0, 1);
        }
        if (result < 0) {
            socket.dropped(1);
        }
    }

    static long high(byte[] address, int length) {
        return length == 4 ? 0 : word(address, 0, 8);
    }

    static long low(byte[] address, int length) {
        if (length == 4) {
            return TransportAddress.ipv4((int) word(address, 0, 4));
        }
        return word(address, 8, 8);
    }

    private static long word(byte[] bytes, int from, int count) {
        long word = 0;
        for (int i = from; i < from + count; i++) {
            word = (word << 8) | (bytes[i] & 0xff);
        }
        return word;
    }
}

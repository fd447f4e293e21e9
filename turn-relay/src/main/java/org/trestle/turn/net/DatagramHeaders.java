package org.trestle.turn.net;

import io.netty.channel.unix.Buffer;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * An array of message headers for the batched system calls. Each header has a list of iovecs, an address and a segment
 * size. The array is allocated once and reused for every batch.
 */
final class DatagramHeaders {

    /** The size of one struct iovec in bytes. */
    static final int IOVEC_BYTES = 16;

    private static final MethodHandle SET_MEMORY = setter("memoryAddress", long.class);
    private static final MethodHandle SET_COUNT = setter("count", int.class);
    private static final MethodHandle SET_LENGTH = setter("recipientAddrLen", int.class);
    private static final MethodHandle SET_PORT = setter("recipientPort", int.class);
    private static final MethodHandle SET_SEGMENT = setter("segmentSize", int.class);
    private static final MethodHandle COUNT = getter("count");
    private static final MethodHandle SEGMENT = getter("segmentSize");
    private static final MethodHandle SENDER_PORT = getter("senderPort");

    private final Object[] packets;
    private final byte[][] senders;
    private final byte[][] recipients;
    private final ByteBuffer iovecs;
    private final long iovecsAddress;

    DatagramHeaders(int count, int iovecCount) {
        DatagramSyscalls.Natives natives = DatagramSyscalls.natives();
        packets = (Object[]) Array.newInstance(natives.packet(), count);
        senders = new byte[count][];
        recipients = new byte[count][];
        iovecs = ByteBuffer.allocateDirect(iovecCount * IOVEC_BYTES).order(ByteOrder.nativeOrder());
        iovecsAddress = Buffer.memoryAddress(iovecs);
        try {
            MethodHandle constructor =
                    natives.packetLookup().unreflectConstructor(natives.packet().getDeclaredConstructors()[0]);
            VarHandle sender = natives.packetLookup().findVarHandle(natives.packet(), "senderAddr", byte[].class);
            VarHandle recipient = natives.packetLookup().findVarHandle(natives.packet(), "recipientAddr", byte[].class);
            for (int i = 0; i < count; i++) {
                packets[i] = constructor.invokeWithArguments(new Object[] {null});
                senders[i] = (byte[]) sender.get(packets[i]);
                recipients[i] = (byte[]) recipient.get(packets[i]);
            }
        } catch (Throwable e) {
            throw new IllegalStateException("netty's message class has changed", e);
        }
    }

    /** Returns the message headers as the array that netty's native recvmmsg and sendmmsg methods expect. */
    Object array() {
        return packets;
    }

    Object message(int index) {
        return packets[index];
    }

    /** Writes entry {@code index} of the iovec table. */
    void setIovec(int index, long address, int length) {
        iovecs.putLong(index * IOVEC_BYTES, address);
        iovecs.putLong(index * IOVEC_BYTES + 8, length);
    }

    /** Prepares message {@code index} to receive into {@code count} iovecs, starting at {@code first}. */
    void incoming(int index, int first, int count) {
        Object message = packets[index];
        try {
            SET_MEMORY.invokeExact(message, iovecsAddress + (long) first * IOVEC_BYTES);
            SET_COUNT.invokeExact(message, count);
        } catch (Throwable e) {
            throw DatagramSyscalls.failed(e);
        }
    }

    /**
     * Prepares message {@code index} to send {@code count} iovecs, starting at {@code first}, to an address.
     *
     * @param segment the size of the datagrams into which the kernel splits the message; 0 for a single datagram
     */
    void outgoing(int index, int first, int count, byte[] address, int addressLength, int port, int segment) {
        Object message = packets[index];
        System.arraycopy(address, 0, recipients[index], 0, addressLength);
        try {
            SET_MEMORY.invokeExact(message, iovecsAddress + (long) first * IOVEC_BYTES);
            SET_COUNT.invokeExact(message, count);
            SET_LENGTH.invokeExact(message, addressLength);
            SET_PORT.invokeExact(message, port);
            SET_SEGMENT.invokeExact(message, segment);
        } catch (Throwable e) {
            throw DatagramSyscalls.failed(e);
        }
    }

    /** Returns the number of bytes received into message {@code index}. */
    int length(int index) {
        try {
            return (int) COUNT.invokeExact(packets[index]);
        } catch (Throwable e) {
            throw DatagramSyscalls.failed(e);
        }
    }

    /**
     * Returns the size of the individual datagrams that the kernel coalesced into message {@code index} (UDP_GRO), or 0
     * if the message is a single datagram.
     */
    int segment(int index) {
        try {
            return (int) SEGMENT.invokeExact(packets[index]);
        } catch (Throwable e) {
            throw DatagramSyscalls.failed(e);
        }
    }

    int senderPort(int index) {
        try {
            return (int) SENDER_PORT.invokeExact(packets[index]);
        } catch (Throwable e) {
            throw DatagramSyscalls.failed(e);
        }
    }

    /** Returns the sender's address in the first 4 or 16 bytes of an array that is reused. */
    byte[] sender(int index) {
        return senders[index];
    }

    private static MethodHandle getter(String name) {
        DatagramSyscalls.Natives natives = DatagramSyscalls.natives();
        try {
            return natives.packetLookup()
                    .findGetter(natives.packet(), name, int.class)
                    .asType(MethodType.methodType(int.class, Object.class));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("netty's message class has changed: no field " + name, e);
        }
    }

    private static MethodHandle setter(String name, Class<?> type) {
        DatagramSyscalls.Natives natives = DatagramSyscalls.natives();
        try {
            return natives.packetLookup()
                    .findSetter(natives.packet(), name, type)
                    .asType(MethodType.methodType(void.class, Object.class, type));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("netty's message class has changed: no field " + name, e);
        }
    }
}

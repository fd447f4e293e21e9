package org.trestle.turn.net;

import io.netty.channel.epoll.Epoll;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import org.jspecify.annotations.Nullable;

/**
 * The three system calls that transfer datagrams in batches: recvmmsg, recvmsg (which reports the segment size of
 * coalesced datagrams) and sendmmsg. This class calls netty's native methods directly, because a netty channel
 * allocates five objects per datagram.
 *
 * <p>Every call returns the result of the system call or the negated error number.
 */
final class DatagramSyscalls {

    static final int EAGAIN = -11;
    static final int EIO = -5;
    static final int EINVAL = -22;
    static final int EMSGSIZE = -90;

    private static final @Nullable Natives NATIVES = Natives.find();

    // Each method handle is a static final field of its own, so that the JIT compiler can inline the calls.
    private static final MethodHandle RECVMMSG = NATIVES == null ? unsupported() : NATIVES.recvmmsg();
    private static final MethodHandle RECVMSG = NATIVES == null ? unsupported() : NATIVES.recvmsg();
    private static final MethodHandle SENDMMSG = NATIVES == null ? unsupported() : NATIVES.sendmmsg();

    private DatagramSyscalls() {}

    /** Returns whether this host and this version of netty provide the calls. */
    static boolean available() {
        return NATIVES != null;
    }

    /** Returns a message that explains why the calls are unavailable and how to fix that. */
    static String unavailableMessage() {
        Throwable cause = Epoll.unavailabilityCause();
        while (cause != null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return "the TURN relay needs Linux with epoll and netty's native library"
                + (cause == null
                        ? ", but an incompatible version of that library was found"
                        : ", which does not load: " + cause.getMessage())
                + ". The directory into which it is unpacked must allow execution (no noexec); "
                + "-Dio.netty.native.workdir=DIR selects another directory";
    }

    static int recvmmsg(int fd, boolean ipv6, Object packets, int offset, int count) {
        try {
            return (int) RECVMMSG.invokeExact(fd, ipv6, packets, offset, count);
        } catch (Throwable e) {
            throw failed(e);
        }
    }

    static int recvmsg(int fd, boolean ipv6, Object packet) {
        try {
            return (int) RECVMSG.invokeExact(fd, ipv6, packet);
        } catch (Throwable e) {
            throw failed(e);
        }
    }

    static int sendmmsg(int fd, boolean ipv6, Object packets, int offset, int count) {
        try {
            return (int) SENDMMSG.invokeExact(fd, ipv6, packets, offset, count);
        } catch (Throwable e) {
            throw failed(e);
        }
    }

    static Natives natives() {
        if (NATIVES == null) {
            throw new IllegalStateException("batched datagram system calls are not available on this host");
        }
        return NATIVES;
    }

    private static MethodHandle unsupported() {
        return MethodHandles.throwException(int.class, UnsupportedOperationException.class);
    }

    static RuntimeException failed(Throwable e) {
        if (e instanceof Error error) {
            throw error;
        }
        return e instanceof RuntimeException runtime ? runtime : new IllegalStateException(e);
    }

    /**
     * Handles to the private parts of netty that this class uses: the native methods for recvmmsg, recvmsg and
     * sendmmsg, and the class that represents their message headers.
     */
    record Natives(
            MethodHandles.Lookup packetLookup,
            Class<?> packet,
            MethodHandle recvmmsg,
            MethodHandle recvmsg,
            MethodHandle sendmmsg) {

        static @Nullable Natives find() {
            if (!Epoll.isAvailable()) {
                return null;
            }
            try {
                Class<?> calls = Class.forName("io.netty.channel.epoll.Native");
                Class<?> packet =
                        Class.forName("io.netty.channel.epoll.NativeDatagramPacketArray$NativeDatagramPacket");
                MethodHandles.Lookup own = MethodHandles.lookup();
                MethodHandles.Lookup inCalls = MethodHandles.privateLookupIn(calls, own);
                Class<?> packets = Array.newInstance(packet, 0).getClass();
                MethodType batchCallType =
                        MethodType.methodType(int.class, int.class, boolean.class, packets, int.class, int.class);
                MethodType one = MethodType.methodType(int.class, int.class, boolean.class, packet);
                return new Natives(
                        MethodHandles.privateLookupIn(packet, own),
                        packet,
                        erased(inCalls.findStatic(calls, "recvmmsg0", batchCallType)),
                        erased(inCalls.findStatic(calls, "recvmsg0", one)),
                        erased(inCalls.findStatic(calls, "sendmmsg0", batchCallType)));
            } catch (ReflectiveOperationException e) {
                return null;
            }
        }

        private static MethodHandle erased(MethodHandle handle) {
            return handle.asType(handle.type().changeParameterType(2, Object.class));
        }
    }
}

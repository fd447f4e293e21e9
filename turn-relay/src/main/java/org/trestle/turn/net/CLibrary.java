package org.trestle.turn.net;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/** Calls the functions of the C library that netty lacks. Like netty's native transport, it needs a 64-bit host. Thread-safe. */
@SuppressWarnings("restricted") // The launcher enables native access.
final class CLibrary {
    private static final MethodHandle MALLOC = link("malloc", FunctionDescriptor.of(ADDRESS, JAVA_LONG));
    private static final MethodHandle FREE = link("free", FunctionDescriptor.ofVoid(ADDRESS));
    private static final MethodHandle RECVMSG =
            link("recvmsg", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT));

    private CLibrary() {}

    private static MethodHandle link(String name, FunctionDescriptor signature) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature);
    }

    /**
     * Allocates memory without writing to it, so that unused pages occupy no physical memory. An arena would zero it. The memory
     * is freed when neither the segment nor a buffer of it is reachable.
     */
    static MemorySegment allocateUntouched(long bytes) {
        MemorySegment memory;
        try {
            memory = (MemorySegment) MALLOC.invokeExact(bytes);
        } catch (Throwable failure) {
            throw new LinkageError("cannot call malloc", failure);
        }
        if (memory.address() == 0) {
            throw new OutOfMemoryError("cannot allocate " + bytes + " bytes of native memory");
        }
        return memory.reinterpret(bytes, Arena.ofAuto(), CLibrary::free);
    }

    private static void free(MemorySegment memory) {
        try {
            FREE.invokeExact(memory);
        } catch (Throwable failure) {
            throw new LinkageError("cannot call free", failure);
        }
    }

    /** Returns the number of bytes received, or -1. */
    static long recvmsg(int fd, MemorySegment message, int flags) {
        try {
            return (long) RECVMSG.invokeExact(fd, message, flags);
        } catch (Throwable failure) {
            throw new LinkageError("cannot call recvmsg", failure);
        }
    }
}

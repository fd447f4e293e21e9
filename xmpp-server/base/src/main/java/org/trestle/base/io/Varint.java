package org.trestle.base.io;

/**
 * The variable-length encoding of numbers in the Raft log, the store and the frames between nodes: seven bits per byte,
 * least significant first, with the high bit set in all bytes but the last. The buffer is passed separately from the method
 * that accesses it, so that a call allocates nothing.
 */
public final class Varint {
    /** The length of a negative number. Other numbers take at most nine bytes. */
    public static final int MAX_BYTES = 10;

    /** Writes the low eight bits of a value to a buffer, like {@code ByteBuf::writeByte}. */
    public interface ByteWriter<T, E extends Exception> {
        void write(T out, int value) throws E;
    }

    /** Reads one byte from a buffer, like {@code ByteBuf::readByte}. */
    public interface ByteReader<T, E extends Exception> {
        byte read(T in) throws E;
    }

    private Varint() {}

    public static <T, E extends Exception> void write(long value, T out, ByteWriter<T, E> writer) throws E {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            writer.write(out, (int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        writer.write(out, (int) rest);
    }

    /** @throws IllegalArgumentException if the number has more than ten bytes */
    public static <T, E extends Exception> long read(T in, ByteReader<T, E> reader) throws E {
        return read(in, reader, Long.SIZE);
    }

    /** @throws IllegalArgumentException if the number has more than nine bytes, and could therefore be negative */
    public static <T, E extends Exception> long readNonNegative(T in, ByteReader<T, E> reader) throws E {
        return read(in, reader, Long.SIZE - 1);
    }

    private static <T, E extends Exception> long read(T in, ByteReader<T, E> reader, int bits) throws E {
        long value = 0;
        for (int shift = 0; shift < bits; shift += 7) {
            byte next = reader.read(in);
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a number of more than " + bits + " bits");
    }
}

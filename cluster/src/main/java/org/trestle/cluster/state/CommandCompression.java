package org.trestle.cluster.state;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.compression.DecompressionException;
import io.netty.handler.codec.compression.Snappy;
import java.io.IOException;
import org.trestle.cluster.state.StateEncoding.MalformedException;

/**
 * Compresses an encoded command with Snappy. An archived message is in its command twice, as an event and as a record,
 * and so are its addresses. Each command is compressed by itself, so that its size reveals nothing about the content of
 * other users' commands. Requires feature level 6.
 *
 * <p>A compressed command consists of the format version, {@link #KIND}, the original length in three bytes, and the
 * Snappy block.
 */
final class CommandCompression {
    /** This number must differ from the kinds in {@link CommandCodec}. */
    private static final int KIND = 21;

    private static final int HEADER_BYTES = 5;

    private CommandCompression() {}

    /** Returns the compressed command, or {@code command} itself if that is nearly as short. */
    static byte[] compress(byte[] command) {
        ByteBuf out = Unpooled.wrappedBuffer(new byte[HEADER_BYTES + maxBlockBytes(command.length)])
                .clear()
                .writeByte(CommandCodec.VERSION)
                .writeByte(KIND)
                .writeMedium(command.length);
        Snappy.withHashTableReuse().encode(Unpooled.wrappedBuffer(command), out, command.length);
        return out.readableBytes() < command.length - command.length / 8 ? ByteBufUtil.getBytes(out) : command;
    }

    /** Returns Snappy's upper bound for the size of a block. */
    private static int maxBlockBytes(int length) {
        return 32 + length + length / 6;
    }

    /** Returns the original of a compressed command, and any other command unchanged. */
    static byte[] expand(byte[] command) throws IOException {
        if (command.length < HEADER_BYTES || command[0] != CommandCodec.VERSION || command[1] != KIND) {
            return command;
        }
        ByteBuf in = Unpooled.wrappedBuffer(command).skipBytes(2);
        int length = in.readUnsignedMedium();
        if (length > StateLimits.COMMAND_BYTES) {
            throw new MalformedException("command too large: " + length + " bytes");
        }
        byte[] original = new byte[length];
        ByteBuf out = Unpooled.wrappedBuffer(original).clear();
        try {
            new Snappy().decode(in, out);
        } catch (DecompressionException | IndexOutOfBoundsException | IllegalArgumentException invalid) {
            throw new MalformedException("the compressed data is invalid");
        }
        if (in.isReadable() || out.isWritable()) {
            throw new MalformedException("the compressed data has the wrong length");
        }
        return original;
    }
}

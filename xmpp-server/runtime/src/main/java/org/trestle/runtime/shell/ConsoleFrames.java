package org.trestle.runtime.shell;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * The frames on the console socket: a type byte, a four-byte length, and the content. The client sends {@link #COMMAND}
 * and then answers the node's requests until the node sends {@link #EXIT}. Both sides use this class, so it avoids
 * everything that slows down the start of a short program.
 */
final class ConsoleFrames {
    /** The maximum size of a frame in bytes, which also limits the size of a file. */
    static final int MAX_FRAME_BYTES = 16 << 20;

    /**
     * The frame types that carry a command's results to the client: {@code OUT} for standard output, {@code ERR} for
     * standard error, and {@code EXIT} for the one-byte exit status.
     */
    static final byte OUT = 'o';

    static final byte ERR = 'e';
    static final byte EXIT = 'x';

    /**
     * Requests from node to client: {@code READ} asks for the content of a named file, and {@code ASK} prompts for a
     * line without echo.
     */
    static final byte READ = 'r';

    static final byte ASK = 'a';

    /** From node to client: read a chunk of a large file (by name and offset). */
    static final byte READ_CHUNK = 'p';

    /** From node to client: list a directory. */
    static final byte LIST = 'l';

    /** From node to client: read an environment variable. */
    static final byte VARIABLE = 'v';

    /** Asks whether the output goes to a terminal. The answer is empty if it does not. */
    static final byte IS_SCREEN = 's';

    /**
     * The frame types with which the node writes a file on the client's side. {@code CREATE} carries the name and
     * whether an existing file may be replaced, {@code CONTENT} appends data and gets no reply, and {@code FINISH}
     * completes the file.
     */
    static final byte CREATE = 'c';

    static final byte CONTENT = 'w';
    static final byte FINISH = 'f';

    /**
     * The frame types from client to node: {@code COMMAND} carries the command line, {@code ANSWER} the data that the
     * node requested, and {@code REFUSAL} the reason why that data is unavailable.
     */
    static final byte COMMAND = 'C';

    static final byte ANSWER = 'A';
    static final byte REFUSAL = 'R';

    private static final int HEADER_BYTES = 5;

    private ConsoleFrames() {}

    static void send(SocketChannel channel, byte type, byte[] content) throws IOException {
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + content.length);
        frame.put(type).putInt(content.length).put(content).flip();
        while (frame.hasRemaining()) {
            channel.write(frame);
        }
    }

    static void send(SocketChannel channel, byte type, String text) throws IOException {
        send(channel, type, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the next frame, starting with its type. Throws {@link EOFException} if the peer has closed the
     * connection.
     */
    static ByteBuffer receive(SocketChannel channel) throws IOException {
        ByteBuffer header = read(channel, ByteBuffer.allocate(HEADER_BYTES));
        byte type = header.get();
        int length = header.getInt();
        if (length < 0 || length > MAX_FRAME_BYTES) {
            throw new IOException(
                    "invalid frame length of ".concat(Integer.toString(length)).concat(" bytes"));
        }
        ByteBuffer frame = ByteBuffer.allocate(length + 1);
        return read(channel, frame.put(type));
    }

    private static ByteBuffer read(SocketChannel channel, ByteBuffer into) throws IOException {
        while (into.hasRemaining()) {
            if (channel.read(into) < 0) {
                throw new EOFException("the peer closed the connection");
            }
        }
        return into.flip();
    }

    static byte[] bytes(ByteBuffer frame) {
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        return bytes;
    }

    static String text(ByteBuffer frame) {
        return new String(bytes(frame), StandardCharsets.UTF_8);
    }

    /** Encodes several parts as the content of one frame. */
    static byte[] join(byte[]... parts) throws IOException {
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(joined);
        out.writeInt(parts.length);
        for (byte[] part : parts) {
            out.writeInt(part.length);
            out.write(part);
        }
        return joined.toByteArray();
    }

    static byte[][] split(byte[] joined) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(joined));
        int count = in.readInt();
        if (count < 0 || count > joined.length / 4) {
            throw new IOException(
                    "invalid frame with ".concat(Integer.toString(count)).concat(" parts"));
        }
        byte[][] parts = new byte[count][];
        for (int i = 0; i < count; i++) {
            int length = in.readInt();
            if (length < 0 || length > in.available()) {
                throw new IOException("truncated frame");
            }
            parts[i] = in.readNBytes(length);
        }
        return parts;
    }
}

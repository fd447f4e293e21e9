package org.trestle.runtime.shell;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The operator's terminal at the other end of the console socket. */
final class RemoteTerminal implements Terminal {
    private static final int MAX_OUTPUT_FRAME_BYTES = 1 << 20;

    private final SocketChannel channel;
    private String folder = "/";

    RemoteTerminal(SocketChannel channel) {
        this.channel = channel;
    }

    /** Reads the first frame, which holds the program name, the client's working directory and the arguments. */
    CommandLineInvocation invocation() throws IOException {
        ByteBuffer frame = ConsoleFrames.receive(channel);
        byte[][] parts =
                frame.get() == ConsoleFrames.COMMAND ? ConsoleFrames.split(ConsoleFrames.bytes(frame)) : new byte[0][];
        if (parts.length < 2) {
            throw new IOException("not a command");
        }
        List<String> words = new ArrayList<>();
        for (byte[] part : parts) {
            words.add(new String(part, StandardCharsets.UTF_8));
        }
        folder = words.get(1);
        return new CommandLineInvocation(words.get(0), words.subList(2, words.size()));
    }

    @Override
    public boolean isScreen() throws IOException {
        try {
            return ask(ConsoleFrames.IS_SCREEN, new byte[0]).length > 0;
        } catch (ConsoleException olderProgram) {
            return false;
        }
    }

    @Override
    public void out(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        int sent = 0;
        // Even an empty text is sent, because it checks the connection.
        do {
            int end = Math.min(bytes.length, sent + MAX_OUTPUT_FRAME_BYTES);
            ConsoleFrames.send(channel, ConsoleFrames.OUT, Arrays.copyOfRange(bytes, sent, end));
            sent = end;
        } while (sent < bytes.length);
    }

    @Override
    public void live(String text) throws IOException {
        out(text);
    }

    @Override
    public void err(String text) throws IOException {
        ConsoleFrames.send(channel, ConsoleFrames.ERR, text);
    }

    @Override
    public byte[] file(String name) throws IOException, ConsoleException {
        return ask(ConsoleFrames.READ, name.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public @Nullable String localPath(String name) {
        if (name.equals("-")) {
            return null;
        }
        return name.startsWith("/") ? name : folder + "/" + name;
    }

    @Override
    public InputStream open(String name) throws IOException, ConsoleException {
        if (name.equals("-")) {
            return Terminal.super.open(name);
        }
        return ChunkedFileStream.of(place -> ask(
                ConsoleFrames.READ_CHUNK,
                ConsoleFrames.join(
                        name.getBytes(StandardCharsets.UTF_8),
                        ByteBuffer.allocate(Long.BYTES).putLong(place).array())));
    }

    @Override
    public @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return OperatorFileReader.names(ask(ConsoleFrames.LIST, name.getBytes(StandardCharsets.UTF_8)));
    }

    @Override
    public AtomicFileOutputStream create(String name, boolean replace) throws IOException, ConsoleException {
        ask(ConsoleFrames.CREATE, ConsoleFrames.join(name.getBytes(StandardCharsets.UTF_8), new byte[replace ? 1 : 0]));
        return new AtomicFileOutputStream() {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                ConsoleFrames.send(channel, ConsoleFrames.CONTENT, Arrays.copyOfRange(bytes, offset, offset + length));
            }

            @Override
            public String finish() throws IOException, ConsoleException {
                return new String(ask(ConsoleFrames.FINISH, new byte[0]), StandardCharsets.UTF_8);
            }
        };
    }

    @Override
    public String variable(String name) throws IOException, ConsoleException {
        return new String(ask(ConsoleFrames.VARIABLE, name.getBytes(StandardCharsets.UTF_8)), StandardCharsets.UTF_8);
    }

    @Override
    public String secret(String prompt) throws IOException, ConsoleException {
        return new String(ask(ConsoleFrames.ASK, prompt.getBytes(StandardCharsets.UTF_8)), StandardCharsets.UTF_8);
    }

    private byte[] ask(byte type, byte[] content) throws IOException, ConsoleException {
        ConsoleFrames.send(channel, type, content);
        ByteBuffer frame = ConsoleFrames.receive(channel);
        if (frame.get() == ConsoleFrames.ANSWER) {
            return ConsoleFrames.bytes(frame);
        }
        throw new ConsoleException(ConsoleFrames.text(frame));
    }
}

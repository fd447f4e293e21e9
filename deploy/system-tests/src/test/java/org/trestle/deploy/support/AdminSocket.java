package org.trestle.deploy.support;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs console commands directly over a node's socket, which avoids starting a process for each command. */
public final class AdminSocket {
    private static final int MAX_FRAME_BYTES = 16 << 20;

    /** A command's exit status and its combined output and error streams. */
    public record Answer(int exit, String text) {
        public boolean succeeded() {
            return exit == 0;
        }
    }

    private AdminSocket() {}

    /** Runs a command. The input answers prompts and stands for every file except one with an absolute path. Returns null if no node answers. */
    public static @Nullable Answer execute(Path directory, String input, String... words) {
        return execute(directory, input, name -> {}, words);
    }

    /** Also passes the name of each file that the node reads to {@code onRead}. */
    public static @Nullable Answer execute(Path directory, String input, Consumer<String> onRead, String... words) {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(directory.resolve("admin.sock")));
            return converse(channel, input, onRead, words);
        } catch (IOException nobody) {
            return null;
        }
    }

    private static Answer converse(SocketChannel channel, String input, Consumer<String> onRead, String... words)
            throws IOException {
        ByteArrayOutputStream command = new ByteArrayOutputStream();
        DataOutputStream parts = new DataOutputStream(command);
        parts.writeInt(words.length + 1);
        for (int i = 0; i <= words.length; i++) {
            byte[] part = (i == 1 ? "/" : words[i == 0 ? 0 : i - 1]).getBytes(StandardCharsets.UTF_8);
            parts.writeInt(part.length);
            parts.write(part);
        }
        DataOutputStream out = new DataOutputStream(Channels.newOutputStream(channel));
        send(out, 'C', command.toByteArray());
        DataInputStream in = new DataInputStream(Channels.newInputStream(channel));
        StringBuilder text = new StringBuilder();
        while (true) {
            int type = in.readByte();
            byte[] content = in.readNBytes(in.readInt());
            switch (type) {
                case 'o', 'e' -> text.append(new String(content, StandardCharsets.UTF_8));
                case 'r', 'a' -> {
                    String name = new String(content, StandardCharsets.UTF_8);
                    onRead.accept(name);
                    boolean isFile = type == 'r' && name.startsWith("/") && Files.isRegularFile(Path.of(name));
                    if (isFile && Files.size(Path.of(name)) > MAX_FRAME_BYTES) {
                        send(out, 'R', "the file is too large".getBytes(StandardCharsets.UTF_8));
                    } else {
                        send(
                                out,
                                'A',
                                isFile ? Files.readAllBytes(Path.of(name)) : input.getBytes(StandardCharsets.UTF_8));
                    }
                }
                // A file that the command writes is discarded.
                case 'c', 'f' -> send(out, 'A', "discarded".getBytes(StandardCharsets.UTF_8));
                case 'w' -> {}
                case 'l' -> send(out, 'A', new byte[] {'/'}); // No name is that of a directory.
                case 'p' -> send(out, 'A', chunk(content, onRead));
                case 'x' -> {
                    return new Answer(content[0], text.toString());
                }
                default -> throw new IOException("a frame of type " + type);
            }
        }
    }

    /** Answers a request whose two parts are the name of a file and a position in it. */
    private static byte[] chunk(byte[] request, Consumer<String> onRead) throws IOException {
        DataInputStream parts = new DataInputStream(new ByteArrayInputStream(request));
        parts.readInt();
        String name = new String(parts.readNBytes(parts.readInt()), StandardCharsets.UTF_8);
        parts.readInt();
        onRead.accept(name);
        try (InputStream file = Files.newInputStream(Path.of(name))) {
            file.skipNBytes(parts.readLong());
            return file.readNBytes(1 << 20);
        }
    }

    private static void send(DataOutputStream out, char type, byte[] content) throws IOException {
        out.writeByte(type);
        out.writeInt(content.length);
        out.write(content);
        out.flush();
    }
}

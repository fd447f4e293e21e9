package org.trestle.deploy.bridge;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Runs console commands directly over a node's socket, which avoids starting a process for each command. */
public final class NodeConsoleSocketClient {
    private static final int MAX_FRAME_BYTES = 16 << 20;

    private NodeConsoleSocketClient() {}

    /** The output of a command, and whether its exit status was 0. */
    public record Answer(boolean success, String text) {}

    /** Runs a command. Throws if no node with this data directory answers. */
    public static Answer execute(Path directory, String... words) throws IOException {
        return execute("xmpp", directory, words);
    }

    /** Runs a command of another program than {@code xmpp}. */
    public static Answer execute(String program, Path directory, String... words) throws IOException {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(directory.resolve("admin.sock")));
            send(channel, program, words);
            return receive(channel);
        }
    }

    private static void send(SocketChannel channel, String program, String... words) throws IOException {
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        DataOutputStream parts = new DataOutputStream(frame);
        parts.writeInt(words.length + 2);
        part(parts, program);
        part(parts, "/");
        for (String word : words) {
            part(parts, word);
        }
        DataOutputStream out = new DataOutputStream(Channels.newOutputStream(channel));
        out.writeByte('C');
        out.writeInt(frame.size());
        frame.writeTo(out);
        out.flush();
    }

    private static void part(DataOutputStream parts, String word) throws IOException {
        byte[] bytes = word.getBytes(StandardCharsets.UTF_8);
        parts.writeInt(bytes.length);
        parts.write(bytes);
    }

    private static Answer receive(SocketChannel channel) throws IOException {
        DataInputStream in = new DataInputStream(Channels.newInputStream(channel));
        StringBuilder text = new StringBuilder();
        while (true) {
            int type = in.readByte();
            int length = in.readInt();
            if (length < 0 || length > MAX_FRAME_BYTES) {
                throw new IOException("invalid console response: a frame of " + length + " bytes");
            }
            byte[] content = in.readNBytes(length);
            if (type == 'x') {
                return new Answer(content.length == 1 && content[0] == 0, text.toString());
            }
            text.append(new String(content, StandardCharsets.UTF_8));
        }
    }
}

package org.trestle.bridge.connector;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** Reads the receive queues of this network namespace's TCP sockets from Linux's {@code /proc}; see proc_net_tcp in its manual. */
final class SocketQueues {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /** The first twelve bytes of an IPv4 address in an IPv6 socket. */
    private static final String IPV4_MAPPED = hex(HEX.parseHex("00000000000000000000FFFF"));

    private SocketQueues() {}

    /**
     * Returns whether the socket with these addresses has input that its process has not read. Returns false for a socket that is not
     * listed, such as one in a container. It blocks.
     */
    static boolean hasUnreadInput(InetSocketAddress local, InetSocketAddress remote) {
        List<String> entries = List.of(
                " " + hex(local) + " " + hex(remote) + " ",
                " " + IPV4_MAPPED + hex(local) + " " + IPV4_MAPPED + hex(remote) + " ");
        return Stream.of("tcp", "tcp6").anyMatch(table -> hasUnreadInput(Path.of("/proc/self/net", table), entries));
    }

    private static boolean hasUnreadInput(Path table, List<String> entries) {
        try (Stream<String> lines = Files.lines(table)) {
            // The fifth field has the lengths of the send and the receive queue.
            return lines.filter(line -> entries.stream().anyMatch(line::contains))
                    .anyMatch(line -> !line.strip().split(" +")[4].endsWith(":00000000"));
        } catch (IOException | UncheckedIOException unavailable) {
            return false; // A host without IPv6 has no such table.
        }
    }

    private static String hex(InetSocketAddress address) {
        return hex(address.getAddress().getAddress()) + ":" + HEX.toHexDigits((short) address.getPort());
    }

    /** The kernel prints an address as 32-bit numbers in the host's byte order. */
    private static String hex(byte[] address) {
        ByteBuffer words = ByteBuffer.wrap(address).order(ByteOrder.nativeOrder());
        StringBuilder text = new StringBuilder();
        while (words.hasRemaining()) {
            text.append(HEX.toHexDigits(words.getInt()));
        }
        return text.toString();
    }
}

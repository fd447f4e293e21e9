package org.trestle.operations.diagnostics.probe;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Opens TCP connections to many addresses in parallel, and closes them without sending data. Blocks for at most 1.5
 * seconds.
 */
final class TcpConnectProbe {
    /** The connect timeout. It is long enough for TCP to retransmit a lost SYN once. */
    private static final Duration TIMEOUT = Duration.ofMillis(1500);

    private final Map<InetSocketAddress, String> failures = new HashMap<>();
    private int waiting;

    private TcpConnectProbe() {}

    /** Returns the error for each address that does not accept a connection. */
    static Map<InetSocketAddress, String> at(Set<InetSocketAddress> addresses) {
        TcpConnectProbe probe = new TcpConnectProbe();
        try (Selector selector = Selector.open()) {
            try {
                for (InetSocketAddress address : addresses) {
                    probe.begin(selector, address);
                }
                long end = System.nanoTime() + TIMEOUT.toNanos();
                for (long left = TIMEOUT.toMillis(); probe.waiting > 0 && left > 0; ) {
                    selector.select(key -> probe.answered(key, address(key)), left);
                    left = Duration.ofNanos(end - System.nanoTime()).toMillis();
                }
            } finally {
                for (SelectionKey key : selector.keys()) {
                    key.channel().close();
                }
            }
            return Map.copyOf(probe.failures);
        } catch (IOException noMoreFiles) {
            // This node has run out of file descriptors, so report no port as unreachable. Another check reports the
            // shortage.
            return Map.of();
        }
    }

    private void begin(Selector selector, InetSocketAddress address) throws IOException {
        SocketChannel channel = SocketChannel.open();
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_CONNECT, address);
        try {
            if (!channel.connect(address)) {
                failures.put(address, "no answer");
                waiting++;
            }
        } catch (IOException unreachable) {
            failures.put(address, String.valueOf(unreachable.getMessage()));
        }
    }

    private static InetSocketAddress address(SelectionKey key) {
        return (InetSocketAddress) key.attachment();
    }

    private void answered(SelectionKey key, InetSocketAddress address) {
        waiting--;
        key.interestOps(0);
        try {
            ((SocketChannel) key.channel()).finishConnect();
            failures.remove(address);
        } catch (IOException refused) {
            failures.put(address, String.valueOf(refused.getMessage()));
        }
    }
}

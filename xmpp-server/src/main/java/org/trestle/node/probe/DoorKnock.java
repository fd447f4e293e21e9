package org.trestle.node.probe;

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
final class DoorKnock {
    /** Longer than the time after which TCP retransmits a lost SYN. */
    private static final Duration PATIENCE = Duration.ofMillis(1500);

    private final Map<InetSocketAddress, String> shut = new HashMap<>();
    private int waiting;

    private DoorKnock() {}

    /** Returns the error for each address that does not accept a connection. */
    static Map<InetSocketAddress, String> at(Set<InetSocketAddress> places) {
        DoorKnock knock = new DoorKnock();
        try (Selector selector = Selector.open()) {
            try {
                for (InetSocketAddress place : places) {
                    knock.begin(selector, place);
                }
                long end = System.nanoTime() + PATIENCE.toNanos();
                for (long left = PATIENCE.toMillis(); knock.waiting > 0 && left > 0; ) {
                    selector.select(key -> knock.answered(key, place(key)), left);
                    left = Duration.ofNanos(end - System.nanoTime()).toMillis();
                }
            } finally {
                for (SelectionKey key : selector.keys()) {
                    key.channel().close();
                }
            }
            return Map.copyOf(knock.shut);
        } catch (IOException noMoreFiles) {
            return Map.of(); // The doctor reports a lack of file descriptors separately.
        }
    }

    private void begin(Selector selector, InetSocketAddress place) throws IOException {
        SocketChannel channel = SocketChannel.open();
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_CONNECT, place);
        try {
            if (!channel.connect(place)) {
                shut.put(place, "no answer");
                waiting++;
            }
        } catch (IOException unreachable) {
            shut.put(place, String.valueOf(unreachable.getMessage()));
        }
    }

    private static InetSocketAddress place(SelectionKey key) {
        return (InetSocketAddress) key.attachment();
    }

    private void answered(SelectionKey key, InetSocketAddress place) {
        waiting--;
        key.interestOps(0);
        try {
            ((SocketChannel) key.channel()).finishConnect();
            shut.remove(place);
        } catch (IOException refused) {
            shut.put(place, String.valueOf(refused.getMessage()));
        }
    }
}

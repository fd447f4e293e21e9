package org.trestle.operations.diagnostics.probe;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.testing.RefusingPort;

@Tag("slow")
@Tag("selection")
final class TcpConnectProbeTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    @Test
    void reportsWhyAConnectionFails() throws IOException {
        InetSocketAddress closed = new InetSocketAddress(HERE, RefusingPort.shared());
        try (ServerSocket open = new ServerSocket(0, 9, HERE);
                ServerSocket full = new ServerSocket(0, 1, HERE)) {
            InetSocketAddress silent = (InetSocketAddress) full.getLocalSocketAddress();
            List<SocketChannel> waiting = new ArrayList<>();
            try {
                for (int i = 0;
                        i < 4;
                        i++) { // overflow the backlog, so that the next attempt times out as with a firewall
                    SocketChannel channel = SocketChannel.open();
                    waiting.add(channel);
                    channel.configureBlocking(false);
                    channel.connect(silent);
                }
                assertEquals(
                        Map.of(closed, "Connection refused", silent, "no answer"),
                        TcpConnectProbe.at(Set.of((InetSocketAddress) open.getLocalSocketAddress(), closed, silent)));
            } finally {
                for (SocketChannel channel : waiting) {
                    channel.close();
                }
            }
        }
    }
}

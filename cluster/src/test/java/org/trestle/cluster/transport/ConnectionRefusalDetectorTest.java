package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.trestle.testing.RefusingPort;

final class ConnectionRefusalDetectorTest {

    /** Netty knows the error numbers only after its native library is loaded, which a node does before it connects. */
    @BeforeAll
    static void loadNettysLibrary() {
        Epoll.ensureAvailability();
    }

    @Test
    void recognizesARefusalInEveryLanguage() {
        assertTrue(ConnectionRefusalDetector.is(new ConnectException("Verbindungsaufbau abgelehnt: /127.0.0.1:1")));
        assertTrue(ConnectionRefusalDetector.is(
                new ConnectException("finishConnect(..) failed with error(-111): Connexion refusée: /127.0.0.1:1")));
    }

    @Test
    void otherErrorsAreNotRefusals() {
        assertFalse(ConnectionRefusalDetector.is(
                new ConnectException("connect(..) failed with error(-99): Cannot assign requested address, refused")));
        assertFalse(ConnectionRefusalDetector.is(new ConnectTimeoutException("connection refused")));
        assertFalse(ConnectionRefusalDetector.is(new NoRouteToHostException("refused")));
    }

    @Test
    void recognizesTheExceptionsOfBothEventLoopTypes() throws Exception {
        for (IoHandlerFactory loops : List.of(EpollIoHandler.newFactory(), NioIoHandler.newFactory())) {
            MultiThreadIoEventLoopGroup group = new MultiThreadIoEventLoopGroup(1, loops);
            try {
                Throwable failure = new Bootstrap()
                        .group(group)
                        .channel(PeerLinkDependencies.socketType(group))
                        .handler(new ChannelInboundHandlerAdapter())
                        .connect(InetAddress.getLoopbackAddress(), RefusingPort.shared())
                        .await()
                        .cause();
                assertTrue(ConnectionRefusalDetector.is(failure), String.valueOf(failure));
            } finally {
                group.shutdownGracefully(0, 0, java.util.concurrent.TimeUnit.SECONDS);
            }
        }
    }
}

package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerTls;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.tcp.XmppTls;

/** A paused peer sends a batch and ends its connection on a real socket. The server writes to it before it has read anything. */
@Timeout(60)
final class ConnectionEndTest {
    private static final int STANZAS = 200;
    private static final TestCertificate CERTIFICATE = TestCertificate.create();

    private final EventLoopGroup group = NettyTransportSelector.group(1, "end-test");
    private final FakeHost host = new FakeHost();

    enum Ending {
        CLOSING_TAG,
        CLOSE_NOTIFY,
        FIN,
        RESET
    }

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, CLOSING_TAG",
        "false, false, FIN",
        "false, false, RESET",
        "false, true, CLOSING_TAG",
        "false, true, CLOSE_NOTIFY",
        "false, true, FIN",
        "false, true, RESET",
        "true, false, CLOSING_TAG",
        "true, false, RESET",
        "true, true, CLOSE_NOTIFY"
    })
    void theEndWaitsBehindTheInput(boolean isComponent, boolean withTls, Ending ending) throws Exception {
        WireClient peer = connect(isComponent);
        Socket tcp = peer.socket();
        tcp.setTcpNoDelay(true);
        if (withTls) {
            peer.startTls();
        }
        if (isComponent) {
            peer.send(
                            "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='bridge.example.com'><handshake>right</handshake>")
                    .until("<handshake/>");
        } else {
            peer.login("juliet", "balcony");
        }
        XmppStream stream = Objects.requireNonNull(host.stream);

        // The peer acts on the server's event loop, so that the server cannot read in between.
        group.submit(() -> {
                    stream.reading(false);
                    peer.send("<message to='romeo@example.com'><body>a line</body></message>".repeat(STANZAS));
                    switch (ending) {
                        case CLOSING_TAG -> peer.send("</stream:stream>");
                        case CLOSE_NOTIFY -> peer.socket().shutdownOutput();
                        case FIN -> tcp.shutdownOutput();
                        case RESET -> tcp.setSoLinger(true, 0);
                    }
                    tcp.close();
                    for (int i = 0; i < 3; i++) {
                        stream.requestAcknowledgement();
                        stream.flush();
                    }
                    return null;
                })
                .get();
        while (!stream.inputState().isFinal() && !host.closed.isDone()) {
            group.submit(() -> {}).get();
        }
        assertEquals(List.of(), host.events);

        group.execute(() -> stream.reading(true));
        host.closed.get();
        assertEquals(STANZAS, Collections.frequency(host.events, "stanza message"));
        assertEquals(ending == Ending.CLOSING_TAG, stream.endedByPeer());
    }

    private WireClient connect(boolean isComponent) throws Exception {
        SslContext tls = XmppTls.forClients(CERTIFICATE.keys(), List.of(), ServerTls.Provider.JDK);
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var port = isComponent
                ? ComponentPortListener.open(group, any, ComponentSettings.DEFAULT, () -> tls, host)
                : ClientPortListener.open(
                        group, any, new ClientSettings(false, 3, StreamLimits.DEFAULT), () -> tls, host);
        return new WireClient(port.toCompletableFuture().get().address());
    }
}

package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerTls;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.protocol.jid.BareJid;
import org.trestle.server.Wire;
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
    private StreamLimits limits = StreamLimits.DEFAULT;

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
    @Tag("slow")
    @Tag("selection")
    void theEndWaitsBehindTheInput(boolean isComponent, boolean withTls, Ending ending) throws Exception {
        Wire peer = connect(isComponent);
        Socket tcp = peer.socket();
        tcp.setTcpNoDelay(true);
        if (withTls) {
            peer.startTls();
        }
        if (isComponent) {
            peer.send(
                            "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='bridge.example.com'><handshake>right</handshake>")
                    .upTo("<handshake/>");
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
        awaitEnd(stream);
        assertEquals(List.of(), host.events);

        group.execute(() -> stream.reading(true));
        host.closed.get();
        assertEquals(STANZAS, Collections.frequency(host.events, "stanza message"));
        assertEquals(ending == Ending.CLOSING_TAG, stream.endedByPeer());
    }

    @ParameterizedTest
    @CsvSource({"false, FIN", "false, RESET", "true, FIN", "true, RESET"})
    @Tag("slow")
    @Tag("selection")
    void inputBeyondTheBudgetStaysInTheSocket(boolean withTls, Ending ending) throws Exception {
        limitInput(40 * 1024);
        Wire peer = connect(false);
        Socket tcp = peer.socket();
        tcp.setTcpNoDelay(true);
        if (withTls) {
            peer.startTls();
        }
        peer.login("juliet", "balcony");
        XmppStream stream = Objects.requireNonNull(host.stream);
        long thread = group.submit(() -> {
                    stream.reading(false);
                    stream.sendXml(" ".repeat(limits.maxWaiting() * 3 / 4)); // This write stays unfinished.
                    stream.flush();
                    // A reset discards the writes beyond the initial congestion window.
                    for (int i = 0; i < 8; i++) {
                        peer.send(("<message id='" + "x".repeat(250) + "'/>").repeat(STANZAS / 8));
                    }
                    if (ending == Ending.FIN) {
                        tcp.shutdownOutput();
                    } else {
                        tcp.setSoLinger(true, 0);
                        tcp.close();
                    }
                    return Thread.currentThread().threadId();
                })
                .get();
        awaitEnd(stream);
        assertEquals(
                List.of(),
                host.events.stream().filter(event -> !event.equals("writable")).toList());
        awaitIdle(thread);

        group.execute(() -> stream.reading(true));
        host.closed.get();
        assertEquals(STANZAS, Collections.frequency(host.events, "stanza message"));
        assertEquals(0, limits.buffers().input().used());
        tcp.close();
    }

    /** Never returns if the event loop keeps polling the socket. */
    private void awaitIdle(long thread) throws Exception {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long before;
        do {
            before = threads.getThreadCpuTime(thread);
            group.schedule(() -> {}, 200, TimeUnit.MILLISECONDS).get();
        } while (threads.getThreadCpuTime(thread) - before > TimeUnit.MILLISECONDS.toNanos(5));
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 20", "true, 20"})
    void aLoginContinuesOnlyForStanzasThatWereSentAhead(boolean withTls, int stanzas) throws Exception {
        host.slowBind = true;
        Wire peer = connect(false);
        Socket tcp = peer.socket();
        if (withTls) {
            peer.startTls();
        }
        peer.authenticate("juliet")
                .send("<iq id='b' type='set'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>"
                        + "<message/>".repeat(stanzas));
        tcp.shutdownOutput();
        tcp.getInputStream().readAllBytes();
        tcp.close();
        // The bind request and the end of the connection can both have to wait for a turn.
        while (group.submit(() -> host.bind == null).get()) {
            Thread.yield();
        }
        XmppStream stream = Objects.requireNonNull(host.stream);
        while (!group.submit(() -> stanzas == 0 ? stream.hasEnded() : stream.leftDuringLogin())
                .get()) {
            Thread.yield();
        }
        assertEquals(stanzas == 0, group.submit(stream::hasEnded).get());

        host.answerBind(stream, BareJid.of("juliet@example.com").withResource("script"));
        host.closed.get();
        assertEquals(stanzas, Collections.frequency(host.events, "stanza message"));
    }

    private void awaitEnd(XmppStream stream) throws Exception {
        while (!stream.inputState().isFinal() && !stream.hasEnded()) {
            group.submit(() -> {}).get();
        }
    }

    private void limitInput(int bytes) {
        limits = new StreamLimits(
                limits.beforeAuthentication(),
                limits.afterAuthentication(),
                limits.maxConnections(),
                limits.maxUnauthenticatedPerPeer(),
                limits.tlsHandshake(),
                limits.authentication(),
                limits.closing(),
                limits.writeLowWater(),
                limits.writeHighWater(),
                limits.maxWaiting(),
                ConnectionResourceBudgets.of(bytes, 1 << 20, 1, new SimpleMeterRegistry()));
    }

    private Wire connect(boolean isComponent) throws Exception {
        SslContext tls = XmppTls.forClients(CERTIFICATE.keys(), List.of(), ServerTls.Provider.JDK);
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var port = isComponent
                ? ComponentPortListener.open(group, any, ComponentSettings.DEFAULT, () -> tls, host)
                : ClientPortListener.open(group, any, new ClientSettings(false, 3, limits), () -> tls, host);
        return new Wire(port.toCompletableFuture().get().address());
    }
}

package org.trestle.net.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.IpNetwork;

final class ProxyProtocolTest {
    private static final String V1 = "PROXY TCP4 192.0.2.7 192.0.2.1 40000 443\r\n";
    private static final String V2 = new String(
            HexFormat.of().parseHex("0d0a0d0a000d0a515549540a2111000c" + "c0000207c00002019c4001bb"),
            StandardCharsets.ISO_8859_1);
    private static final ConnectionPeer BALANCER = peer("127.0.0.1");

    private final ProxyProtocol rules = new ProxyProtocol(
            "the.option", IpNetwork.of("127.0.0.1/32")::contains, IpNetwork.of("10.0.0.0/24")::contains);
    private final Logger logger = (Logger) LoggerFactory.getLogger(ProxyProtocol.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void captureLog() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(log);
    }

    private static ConnectionPeer peer(String address) {
        return ConnectionPeer.direct(new InetSocketAddress(address, 50000));
    }

    private static ByteBuf bytes(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1);
    }

    private ConnectionPeer identify(String input, ConnectionPeer socket) {
        return assertInstanceOf(ProxyProtocol.Identified.class, rules.read(bytes(input), socket))
                .peer();
    }

    private void assertLoggedOnce(String text) {
        assertEquals(1, log.list.size(), log.list::toString);
        String line = log.list.get(0).getFormattedMessage();
        assertTrue(line.contains(text), line);
    }

    @Test
    void readsBothVersionsByteByByte() {
        for (String header : List.of(V1, V2)) {
            List<ConnectionPeer> peers = new ArrayList<>();
            EmbeddedChannel channel =
                    new EmbeddedChannel(new ProxyProtocolHandler(rules, BALANCER, Duration.ofSeconds(5), peers::add));
            header.substring(0, header.length() - 1).chars().forEach(c -> channel.writeInbound(bytes("" + (char) c)));
            channel.writeInbound(bytes(header.substring(header.length() - 1) + "<stream"));
            assertEquals(new InetSocketAddress("192.0.2.7", 40000), peers.get(0).client());
            assertEquals(new InetSocketAddress("192.0.2.1", 443), peers.get(0).server());
            ByteBuf rest = channel.readInbound();
            assertEquals(bytes("<stream"), rest);
            rest.release();
            channel.advanceTimeBy(6, TimeUnit.SECONDS);
            channel.runScheduledPendingTasks();
            assertTrue(channel.isActive());
        }
    }

    @Test
    void readsIpv6AndUnknownClients() {
        assertEquals(
                "2001:db8::7",
                identify("PROXY TCP6 2001:db8::7 2001:db8::1 1 2\r\n", BALANCER).host());
        assertEquals(
                ConnectionPeer.UNKNOWN, identify("PROXY UNKNOWN\r\n", BALANCER).client());
    }

    @Test
    void clientOfBalancerIsNeverLocal() {
        String loopback = "PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n";
        assertFalse(identify(loopback, BALANCER).isLocal());
        assertEquals("10.0.0.5", identify(loopback, peer("10.0.0.5")).host());
        assertFalse(identify(V2.substring(0, 12) + " \0\0\0", BALANCER).isLocal(), "the LOCAL command");
    }

    @Test
    void passesOtherInputOfPeersThatNeedNoHeader() {
        for (ConnectionPeer socket : List.of(peer("10.0.0.5"), peer("203.0.113.9"))) {
            assertEquals(socket, identify("PROPFIND / HTTP/1.1\r\n", socket));
            assertEquals(socket, identify("\r\n<stream", socket));
        }
    }

    @Test
    void explainsMissingHeader() {
        for (int attempt = 0; attempt < 3; attempt++) {
            assertInstanceOf(ProxyProtocol.Rejected.class, rules.read(bytes("<stream"), BALANCER));
        }
        assertLoggedOnce("did not begin with a PROXY protocol header");
    }

    @Test
    void explainsHeaderFromUntrustedPeer() {
        ConnectionPeer edge = ConnectionPeer.throughEdge("dmz", peer("10.0.0.5").client(), BALANCER.server());
        assertInstanceOf(ProxyProtocol.Rejected.class, rules.read(bytes(V1), peer("203.0.113.9")));
        assertInstanceOf(ProxyProtocol.Rejected.class, rules.read(bytes(V2), peer("203.0.113.9")));
        assertLoggedOnce("add it to the.option");
        assertInstanceOf(ProxyProtocol.Rejected.class, rules.read(bytes(V1), edge));
    }

    @Test
    void explainsMalformedHeader() {
        for (String line : List.of(
                "PROXY \r\n<stream:stream",
                "PROXY TCP4 example.com 192.0.2.1 1 2\r\n",
                "PROXY TCP4 192.0.2.7 192.0.2.1 65536 2\r\n",
                "PROXY TCP4 192.0.2.7 192.0.2.1 1 2\n<?xml version='1.0'?><stream:stream to='example.com' xmlns='jabber:client'>",
                "PROXY " + "x".repeat(103))) {
            assertInstanceOf(ProxyProtocol.Rejected.class, rules.read(bytes(line), peer("10.0.0.5")), line);
        }
        assertLoggedOnce("malformed");
    }

    @Test
    void closesSilentBalancer() {
        EmbeddedChannel channel =
                new EmbeddedChannel(new ProxyProtocolHandler(rules, BALANCER, Duration.ofSeconds(5), peer -> {}));
        channel.advanceTimeBy(6, TimeUnit.SECONDS);
        channel.runScheduledPendingTasks();
        assertFalse(channel.isActive());
        assertLoggedOnce("no PROXY protocol header arrived in time");
    }

    @Test
    void damagedHeaderNeverMakesAClientLocal() {
        Random random = new Random(2);
        for (int round = 0; round < 5000; round++) {
            ByteBuf input = bytes(round % 2 == 0 ? V1 : V2);
            input.setByte(random.nextInt(input.writerIndex()), random.nextInt(256));
            if (rules.read(input, BALANCER) instanceof ProxyProtocol.Identified identified) {
                assertFalse(identified.peer().isLocal());
            }
        }
    }
}

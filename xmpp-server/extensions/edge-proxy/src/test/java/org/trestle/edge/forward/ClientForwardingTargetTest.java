package org.trestle.edge.forward;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.edge.forward.ClientForwardingTarget.Destination;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.PublicPort;

final class ClientForwardingTargetTest {
    private static final AdvertisedEdgeConfig EDGE = new AdvertisedEdgeConfig(
            new InetSocketAddress("203.0.113.5", 0).getAddress(),
            443,
            5222,
            80,
            3478,
            0,
            "turn.example.net",
            24000,
            29999,
            3000,
            0,
            "",
            "");

    private static ByteBuf hello(@Nullable String name, @Nullable String protocol) throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(name == null ? List.of() : List.of(new SNIHostName(name)));
        parameters.setApplicationProtocols(protocol == null ? new String[0] : new String[] {protocol});
        engine.setSSLParameters(parameters);
        ByteBuffer record = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), record);
        return Unpooled.wrappedBuffer(record.flip());
    }

    private static Destination route(ByteBuf bytes, String published) {
        return Objects.requireNonNull(ClientForwardingTarget.of(PublicPort.HTTPS, bytes, Set.of(published), EDGE))
                .destination();
    }

    @ParameterizedTest
    @CsvSource({
        "join.example.net, http/1.1,    join.example.net, NODE",
        "JOIN.example.net, ,            join.example.net, NODE",
        "join.example.net, acme-tls/1,  join.example.net, NODE",
        "example.com,      xmpp-client, join.example.net, NODE",
        "www.example.net,  http/1.1,    join.example.net, UNPUBLISHED_NAME",
        "www.example.net,  acme-tls/1,  join.example.net, UNPUBLISHED_NAME",
        "turn.example.net, ,            join.example.net, RELAY",
        "join.example.net, stun.turn,   join.example.net, RELAY",
        "turn.example.net, http/1.1,    turn.example.net, NODE",
        "turn.example.net, ,            turn.example.net, RELAY",
        ",                 http/1.1,    join.example.net, NODE",
        ",                 ,            join.example.net, RELAY",
        ",                 ,            203.0.113.5,      NODE"
    })
    void tlsIsRoutedByNameAndProtocol(
            @Nullable String name, @Nullable String protocol, String published, Destination expected) throws Exception {
        assertEquals(expected, route(hello(name, protocol), published));
    }

    @Test
    void anIncompleteHelloIsNotRouted() throws Exception {
        ByteBuf hello = hello("join.example.net", "http/1.1");
        for (int length = 0; length < hello.readableBytes(); length++) {
            assertNull(ClientForwardingTarget.of(PublicPort.HTTPS, hello.slice(0, length), Set.of(), EDGE));
        }
    }

    @Test
    void plainTurnStaysOnTheEdge() {
        assertEquals(
                Destination.RELAY, route(Unpooled.wrappedBuffer(HexFormat.of().parseHex("000300002112a442")), ""));
        assertEquals(
                Destination.UNKNOWN_PROTOCOL,
                route(Unpooled.wrappedBuffer(HexFormat.of().parseHex("0003000000000000")), ""));
    }
}

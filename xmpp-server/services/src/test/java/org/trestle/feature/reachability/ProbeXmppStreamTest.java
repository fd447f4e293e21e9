package org.trestle.feature.reachability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ProbeXmppStreamTest {
    private static final String STREAM = "<s:stream xmlns:s='" + ProbeXmppStream.STREAMS + "' id='1' ";

    private final ProbeTlsConnection connection = new ProbeTlsConnection(Duration.ofMinutes(1));
    private Socket server;

    @BeforeEach
    void connect() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            connection.connect((InetSocketAddress) listener.getLocalSocketAddress());
            server = listener.accept();
        }
    }

    @AfterEach
    void close() throws IOException {
        connection.close();
        server.close();
    }

    private void answer(String text) throws IOException {
        server.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void anErrorThatArrivesAfterTheHeaderIsRead() throws IOException {
        answer(STREAM + "xmlns='jabber:component:accept'><s:err");
        ProbeXmppStream stream = ProbeXmppStream.open(connection, ProbeXmppStream.COMPONENT, "cb1.example.com");
        assertTrue(stream.isOpen());
        answer("or>a &amp; b</s:error></s:stream>");
        assertEquals("a & b", stream.next().text());
        assertNull(stream.next());
        assertFalse(stream.isOpen());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "HTTP/1.1 400 jabber:component:accept\r\n\r\n", STREAM + "xmlns='jabber:client'><a/>"})
    void anotherProtocolIsNotAnOpenStream(String response) throws IOException {
        answer(response);
        server.shutdownOutput();
        ProbeXmppStream stream = ProbeXmppStream.open(connection, ProbeXmppStream.COMPONENT, "cb1.example.com");
        assertFalse(stream.isOpen());
        assertNull(stream.next());
    }
}

package org.trestle.deploy.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a simulated bridge against input from other kinds of clients. The node is a socket scripted by the test. */
@Timeout(60)
final class SimulatedCallBridgeTest {
    private static final String CB1 = "cb1.trestle.test";
    private static final String CB2 = "cb2.trestle.test";
    private static final String INFO = "http://jabber.org/protocol/disco#info";

    private static String until(InputStream in, String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end) < 0) {
            int next = in.read();
            assertTrue(next >= 0, "the bridge disconnected after: " + text);
            text.append((char) next);
        }
        return text.toString();
    }

    private static void send(Socket node, String text) throws IOException {
        node.getOutputStream().write(text.getBytes(UTF_8));
    }

    private static String ask(Socket node, String type, String content) throws IOException {
        send(
                node,
                "<iq type='" + type + "' from='bob@trestle.test/x' to='" + CB1 + "' id='q&amp;1'>" + content + "</iq>");
        return until(node.getInputStream(), "</iq>");
    }

    @Test
    void answersQueriesAndIgnoresForeignMessages() throws Exception {
        List<String> lines = new ArrayList<>();
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                BridgeTrafficGenerator traffic = new BridgeTrafficGenerator(
                        Map.of(CB1, "secret"),
                        List.of(new InetSocketAddress(server.getInetAddress(), server.getLocalPort())),
                        lines::add)) {
            traffic.connect();
            try (Socket node = server.accept()) {
                until(node.getInputStream(), "to='" + CB1 + "'>");
                send(
                        node,
                        "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams'"
                                + " from='" + CB1 + "' id='1'>");
                until(node.getInputStream(), "</handshake>");
                send(node, "<handshake/>");
                String answer = ask(node, "get", "<query xmlns='" + INFO + "'/>");
                assertTrue(answer.contains("<query xmlns='" + INFO + "'><identity category='component'"), answer);
                assertTrue(answer.contains("to='bob@trestle.test/x' id='q&amp;1'"), answer);
                assertTrue(ask(node, "get", "<ping xmlns='urn:xmpp:ping'/>").contains("type='result'"));
                for (String unknown :
                        List.of("<query xmlns='" + INFO + "' node='x'/>", "<vCard xmlns='vcard-temp'/>")) {
                    assertTrue(ask(node, "get", unknown).contains("<service-unavailable"), unknown);
                }
                assertTrue(
                        ask(node, "set", "<query xmlns='jabber:iq:register'/>").contains("type='error'"));
            }
        }
    }

    /** Another program may use the other bridge's JID and send arbitrary content. */
    @Test
    void onlyNumberedStanzasCount() {
        NumberedStanzaFlow exchange = new NumberedStanzaFlow(CB2, CB1);
        for (String foreign : List.of("echo:812", "", "hello there", "1", "7 ", "99999999999999999999 1", "1 1 1")) {
            exchange.delivered(foreign);
        }
        assertEquals(0, exchange.deliveredCount());
        exchange.delivered("1 -5");
        assertEquals(1, exchange.deliveredCount());
    }

    /** If a node fails before acknowledging a stanza, the stanza may be returned although it was delivered. */
    @Test
    void deliveredAndReturnedStanzaIsNotLost() {
        NumberedStanzaFlow exchange = new NumberedStanzaFlow(CB2, CB1);
        exchange.sending(1);
        exchange.sending(2);
        exchange.sending(3);
        exchange.delivered("1 5");
        exchange.returned("s1");
        exchange.returned("s2");
        exchange.returned("another's");
        assertEquals(2, exchange.returnedCount());
        assertEquals(1, exchange.lost());
    }
}

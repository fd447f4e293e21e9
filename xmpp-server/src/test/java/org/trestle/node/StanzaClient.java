package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.server.Wire;

/** A user of example.com on a {@link NodeUnderTest}. It answers pings, and fails on any error that it receives. */
final class StanzaClient implements AutoCloseable {
    private final Wire wire;
    private final Tokenizer tokenizer = new Tokenizer(new XmlLimits(4 << 20, 200, 200, 256, 200, 5_000));
    private int requests;

    StanzaClient(NodeUnderTest node, String user) throws IOException {
        wire = new Wire(new InetSocketAddress("127.0.0.1", node.clientPort)).authenticate(user, NodeUnderTest.PASSWORD);
        tokenizer.append(Unpooled.copiedBuffer("<stream xmlns='jabber:client'>", UTF_8));
        tokenizer.next();
        ask("set", "", "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>desk</resource></bind>");
    }

    void send(String xml) throws IOException {
        wire.send(xml);
    }

    /** Sends a request, and returns the stanzas up to and including its result. An empty {@code to} is the user's account. */
    List<Element> ask(String type, String to, String xml) throws IOException {
        String id = "request" + requests++;
        send("<iq type='" + type + "' id='" + id + "'" + (to.isEmpty() ? "" : " to='" + to + "'") + ">" + xml
                + "</iq>");
        List<Element> stanzas = upTo(stanza -> id.equals(stanza.attribute("id")));
        assertEquals("result", stanzas.getLast().attribute("type"));
        return stanzas;
    }

    /** Waits until the server has handled the earlier stanzas. */
    void ping() throws IOException {
        ask("get", "example.com", "<ping xmlns='urn:xmpp:ping'/>");
    }

    List<Element> upTo(Predicate<Element> isLast) throws IOException {
        List<Element> stanzas = new ArrayList<>();
        do {
            stanzas.add(next());
        } while (!isLast.test(stanzas.getLast()));
        return stanzas;
    }

    private Element next() throws IOException {
        byte[] bytes = new byte[64 << 10];
        while (true) {
            Token token = tokenizer.next();
            if (token instanceof Token.Child child) {
                Element stanza = child.element();
                assertNotEquals(
                        "error",
                        stanza.attribute("type"),
                        () -> String.valueOf(stanza.children().getLast()));
                assertNotEquals("error", stanza.name(), stanza::toString);
                if (stanza.child("ping", "urn:xmpp:ping") == null) {
                    return stanza;
                }
                send("<iq type='result' id='" + stanza.attribute("id") + "' to='" + stanza.attribute("from") + "'/>");
            } else {
                int count = token == null ? wire.socket().getInputStream().read(bytes) : -1;
                if (count < 0) {
                    throw new EOFException("the stream has ended: " + token);
                }
                tokenizer.append(Unpooled.wrappedBuffer(bytes, 0, count));
            }
        }
    }

    /** Ends the session, and waits until the server has done so too. */
    @Override
    public void close() throws IOException {
        try (wire) {
            wire.send("</stream:stream>").rest();
        }
    }
}

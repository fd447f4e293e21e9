package org.trestle.feature.reachability;

import io.netty.buffer.Unpooled;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.protocol.xml.XmlWriter;

/** One XMPP stream of a diagnostic check. Blocking. */
public final class ProbeXmppStream {
    public static final String CLIENT = "jabber:client";
    public static final String COMPONENT = "jabber:component:accept";
    public static final String STREAMS = "http://etherx.jabber.org/streams";

    private final ProbeTlsConnection connection;
    private final Tokenizer tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
    private boolean open;
    private @Nullable String id;

    private ProbeXmppStream(ProbeTlsConnection connection) {
        this.connection = connection;
    }

    /** Sends a stream header with this content namespace, and reads the server's header. */
    public static ProbeXmppStream open(ProbeTlsConnection connection, String namespace, String to) throws IOException {
        // XEP-0114 has no stream features, so its header has no version.
        connection.send("<?xml version='1.0'?><stream:stream xmlns='" + namespace + "' xmlns:stream='" + STREAMS + "'"
                + (namespace.equals(COMPONENT) ? "" : " version='1.0'") + XmlWriter.attribute("to", to) + ">");
        ProbeXmppStream stream = new ProbeXmppStream(connection);
        if (stream.nextToken() instanceof Token.Header header) {
            stream.open = header.tag().defaultNamespace().equals(namespace);
            stream.id = header.tag().attribute("id");
        }
        return stream;
    }

    /** Returns whether the server has answered with a stream of the same kind, and has not been seen to end it. */
    public boolean isOpen() {
        return open;
    }

    /** Returns the ID that the server has given to the stream, if any. */
    public @Nullable String id() {
        return id;
    }

    public void send(String xml) throws IOException {
        connection.send(xml);
    }

    /** Ends this side's stream. What the server has sent can still be read, even if it has closed the connection. */
    public void end() {
        try {
            connection.send("</stream:stream>");
        } catch (IOException closedByServer) {
            // The next read returns the reason, or fails too.
        }
    }

    /** Returns the server's next element, or null if its stream has ended or is not well-formed. */
    public @Nullable Element next() throws IOException {
        if (open && nextToken() instanceof Token.Child child) {
            return child.element();
        }
        open = false;
        return null;
    }

    private @Nullable Token nextToken() throws IOException {
        long deadline = connection.deadline();
        Token token = tokenizer.next();
        while (token == null) {
            byte[] chunk = connection.read(deadline);
            if (chunk.length == 0) {
                return null;
            }
            tokenizer.append(Unpooled.wrappedBuffer(chunk));
            token = tokenizer.next();
        }
        return token;
    }
}

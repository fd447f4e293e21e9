package org.trestle.xmpp.stream.transport.bosh;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.stream.StreamError;

/** Serializes BOSH responses (XEP-0124). */
public final class BoshResponses {
    private static final String BODY = "<body xmlns='" + BoshBody.NAMESPACE + "'";

    /** A response without payload. */
    static final byte[] EMPTY = (BODY + "/>").getBytes(StandardCharsets.US_ASCII);

    private BoshResponses() {}

    /**
     * Serializes a {@code body} element.
     *
     * @param content elements that declare their own namespaces, or null
     */
    static byte[] body(String attributes, @Nullable ByteBuf content) {
        if (content == null) {
            return attributes.isEmpty() ? EMPTY : (BODY + attributes + "/>").getBytes(StandardCharsets.UTF_8);
        }
        byte[] begin = (BODY + attributes + '>').getBytes(StandardCharsets.UTF_8);
        byte[] terminate = "</body>".getBytes(StandardCharsets.US_ASCII);
        byte[] whole = new byte[begin.length + content.readableBytes() + terminate.length];
        ByteBuf out = Unpooled.wrappedBuffer(whole).clear();
        out.writeBytes(begin).writeBytes(content).writeBytes(terminate);
        return whole;
    }

    /** Returns a response that terminates the session with a terminal binding condition (XEP-0124 17.2). */
    public static byte[] terminate(String condition) {
        return body(" type='terminate' condition='" + condition + "'", null);
    }

    /**
     * Maps a stream error to a terminal binding condition (XEP-0124 17.2). An error without a direct equivalent becomes
     * {@code remote-stream-error}.
     */
    static String condition(StreamError error) {
        return switch (error.condition()) {
            case HOST_GONE, HOST_UNKNOWN, IMPROPER_ADDRESSING, INTERNAL_SERVER_ERROR, SYSTEM_SHUTDOWN ->
                error.condition().elementName();
            default -> "remote-stream-error";
        };
    }

    /** Returns the {@code uri} element that redirects the client to another address. */
    static String redirectUri(String address) {
        return XmlWriter.text(
                Element.of("uri", BoshBody.NAMESPACE).text(address).build(), BoshBody.NAMESPACE);
    }
}

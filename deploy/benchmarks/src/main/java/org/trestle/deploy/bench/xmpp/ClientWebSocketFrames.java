package org.trestle.deploy.bench.xmpp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Builds client WebSocket frames (RFC 6455 5.2) that are encoded once and sent repeatedly. */
final class ClientWebSocketFrames {
    /** The HTTP upgrade request. */
    static final String OPENING = "GET /xmpp-websocket HTTP/1.1\r\nHost: " + XmppBenchmarkServer.DOMAIN
            + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: xmpp\r\n\r\n";

    private static final int TEXT = 0x81;
    private static final int CLOSE = 0x88;
    private static final int MASKED = 0x80;
    private static final int LONG = 126;
    private static final int MASK = 0x37fa213d;

    private ClientWebSocketFrames() {}

    /**
     * Returns a WebSocket text frame that contains one XML element, or an empty buffer if {@code element} is empty. A
     * stanza gets the namespace {@code jabber:client}, because over WebSocket it cannot inherit one from the stream.
     */
    static ByteBuf text(ByteBufAllocator allocator, String element) {
        return element.isEmpty()
                ? Unpooled.EMPTY_BUFFER
                : frame(
                        allocator,
                        TEXT,
                        element.replaceFirst("^<(iq|message|presence)\\b", "<$1 xmlns='jabber:client'")
                                .getBytes(StandardCharsets.UTF_8));
    }

    static ByteBuf close(ByteBufAllocator allocator) {
        return frame(allocator, CLOSE, new byte[0]);
    }

    private static ByteBuf frame(ByteBufAllocator allocator, int kind, byte[] content) {
        ByteBuf out = allocator.buffer(content.length + 8).writeByte(kind);
        if (content.length < LONG) {
            out.writeByte(MASKED | content.length);
        } else {
            out.writeByte(MASKED | LONG).writeShort(content.length);
        }
        out.writeInt(MASK);
        for (int i = 0; i < content.length; i++) {
            out.writeByte(content[i] ^ (MASK >>> (24 - 8 * (i % 4))));
        }
        return out;
    }
}

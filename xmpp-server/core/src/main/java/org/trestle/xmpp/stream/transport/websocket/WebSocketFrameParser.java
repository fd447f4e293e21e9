package org.trestle.xmpp.stream.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

/**
 * Parses WebSocket frames, each of which contains one element as a separate document (RFC 7395 3.3.3). {@code <open/>}
 * is the stream header, and {@code <close/>} ends the stream.
 */
final class WebSocketFrameParser {
    static final String FRAMING = "urn:ietf:params:xml:ns:xmpp-framing";

    /**
     * A synthetic root element for the tokenizer. It puts elements without a namespace declaration into the client
     * namespace.
     */
    private static final byte[] SYNTHETIC_ROOT =
            ("<s xmlns='" + Namespaces.CLIENT + "'>").getBytes(StandardCharsets.US_ASCII);

    private static final byte[] DECLARATION = "<?xml".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_DECLARATION_BYTES = 256;

    /** The approximate size of the objects that hold one waiting frame. */
    private static final int FRAME_OVERHEAD_BYTES = 128;

    private final Tokenizer tokenizer;
    private final Queue<ByteBuf> waiting = new ArrayDeque<>(0);
    private boolean headerDue = true;
    private boolean broken;
    private long waitingBytes;

    WebSocketFrameParser(XmlLimits limits) {
        tokenizer = new Tokenizer(limits);
        tokenizer.append(Unpooled.wrappedBuffer(SYNTHETIC_ROOT));
        tokenizer.next();
    }

    /** Queues the payload of a frame, and takes ownership of the buffer. */
    void append(ByteBuf frame) {
        waiting.add(frame);
        waitingBytes += FRAME_OVERHEAD_BYTES + frame.capacity();
    }

    boolean hasFrames() {
        return !waiting.isEmpty();
    }

    long bufferedBytes() {
        return waitingBytes + tokenizer.capacity();
    }

    void withLimits(XmlLimits limits) {
        tokenizer.withLimits(limits);
    }

    /** Expects a new stream header. */
    void restart() {
        headerDue = true;
    }

    /** Returns the next token, or null if no frame is queued. */
    @Nullable
    Token next() {
        for (ByteBuf frame = waiting.poll(); frame != null; frame = waiting.poll()) {
            waitingBytes -= FRAME_OVERHEAD_BYTES + frame.capacity();
            Token token;
            try {
                token = broken ? null : read(frame);
            } finally {
                frame.release();
            }
            if (token != null) {
                broken = token instanceof Token.Violation;
                return token;
            }
        }
        return null;
    }

    /**
     * Parses one frame. Returns null for a frame that contains only whitespace, which some clients send as a keepalive.
     */
    private @Nullable Token read(ByteBuf frame) {
        skipDeclaration(frame);
        tokenizer.append(frame);
        Token token = tokenizer.next();
        boolean rest = tokenizer.buffered() > 0;
        if (token == null) {
            return rest ? violation("a frame must contain one complete element") : null;
        }
        if (!(token instanceof Token.Child child)) {
            return token instanceof Token.Violation ? token : violation("an end tag without its start tag");
        }
        if (rest) {
            return violation("a frame must contain only one element");
        }
        tokenizer.next(); // This call returns no token, but makes the tokenizer release its buffer.
        StartTag tag = child.tag();
        if (tag.is("close", FRAMING)) {
            return new Token.Close();
        }
        if (!headerDue) {
            return token;
        }
        if (!tag.is("open", FRAMING)) {
            return new Token.Violation(
                    Token.Rule.BAD_FORMAT, "a WebSocket stream must begin with the element 'open' in " + FRAMING);
        }
        headerDue = false;
        return new Token.Header(new StartTag(Namespaces.STREAM, "stream", tag.attributes(), Namespaces.CLIENT));
    }

    /** Skips an XML declaration, which is permitted but rare and carries no information. */
    private static void skipDeclaration(ByteBuf frame) {
        int from = frame.readerIndex();
        if (frame.readableBytes() > DECLARATION.length && frame.getByte(from + 1) == '?') {
            byte[] begin = new byte[DECLARATION.length];
            frame.getBytes(from, begin);
            int length = frame.bytesBefore(Math.min(frame.readableBytes(), MAX_DECLARATION_BYTES), (byte) '>');
            if (Arrays.equals(begin, DECLARATION) && length > 0) {
                frame.skipBytes(length + 1);
            }
        }
    }

    private static Token violation(String text) {
        return new Token.Violation(Token.Rule.NOT_WELL_FORMED, text);
    }

    /** Releases the queued frames. */
    void discard() {
        waiting.forEach(ByteBuf::release);
        waiting.clear();
        waitingBytes = 0;
    }
}

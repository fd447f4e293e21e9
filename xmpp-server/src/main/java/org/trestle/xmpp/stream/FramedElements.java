package org.trestle.xmpp.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.xml.Namespaces;
import org.trestle.xmpp.xml.StartTag;
import org.trestle.xmpp.xml.Token;
import org.trestle.xmpp.xml.Tokenizer;
import org.trestle.xmpp.xml.XmlLimits;

/**
 * Elements that come in frames, one in each, as documents of their own (RFC 7395 3.3.3). {@code <open/>} is the header of a
 * stream, {@code <close/>} its end.
 */
final class FramedElements {
    static final String FRAMING = "urn:ietf:params:xml:ns:xmpp-framing";

    /** The document that the frames are in for the tokenizer: what declares no namespace is a stanza. */
    private static final byte[] AROUND = ("<s xmlns='" + Namespaces.CLIENT + "'>").getBytes(StandardCharsets.US_ASCII);

    private static final byte[] DECLARATION = "<?xml".getBytes(StandardCharsets.US_ASCII);
    private static final int LONGEST_DECLARATION = 256;

    /** The approximate size of the objects that hold one waiting frame. */
    private static final int FRAME_OVERHEAD_BYTES = 128;

    private final Tokenizer tokenizer;
    private final Queue<ByteBuf> waiting = new ArrayDeque<>(0);
    private boolean headerDue = true;
    private boolean broken;
    private long waitingBytes;

    FramedElements(XmlLimits limits) {
        tokenizer = new Tokenizer(limits);
        tokenizer.append(Unpooled.wrappedBuffer(AROUND));
        tokenizer.next();
    }

    /** The text of a frame, which is given away. */
    void append(ByteBuf frame) {
        waiting.add(frame);
        waitingBytes += FRAME_OVERHEAD_BYTES + frame.capacity();
    }

    long bufferedBytes() {
        return waitingBytes + tokenizer.capacity();
    }

    void withLimits(XmlLimits limits) {
        tokenizer.withLimits(limits);
    }

    /** The client is to open the stream anew. */
    void restart() {
        headerDue = true;
    }

    /** The next token, or null when there is no frame any more. */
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

    /** Null when there is only white space in it, which some send to be heard. */
    private @Nullable Token read(ByteBuf frame) {
        skipDeclaration(frame);
        tokenizer.append(frame);
        Token token = tokenizer.next();
        boolean rest = tokenizer.buffered() > 0;
        if (token == null) {
            return rest ? violation("a frame holds one whole element") : null;
        }
        if (!(token instanceof Token.Child child)) {
            return token instanceof Token.Violation ? token : violation("an end tag without its start tag");
        }
        if (rest) {
            return violation("a frame holds one element only");
        }
        tokenizer.next(); // Finding nothing more makes the tokenizer release a large buffer.
        StartTag tag = child.tag();
        if (tag.is("close", FRAMING)) {
            return new Token.Close();
        }
        if (!headerDue) {
            return token;
        }
        if (!tag.is("open", FRAMING)) {
            return new Token.Violation(
                    Token.Rule.BAD_FORMAT, "a stream begins with the element 'open' of " + FRAMING + " here");
        }
        headerDue = false;
        return new Token.Header(new StartTag(Namespaces.STREAM, "stream", tag.attributes(), Namespaces.CLIENT));
    }

    /** It is allowed, says nothing new, and is written by few. */
    private static void skipDeclaration(ByteBuf frame) {
        int from = frame.readerIndex();
        if (frame.readableBytes() > DECLARATION.length && frame.getByte(from + 1) == '?') {
            byte[] begin = new byte[DECLARATION.length];
            frame.getBytes(from, begin);
            int length = frame.bytesBefore(Math.min(frame.readableBytes(), LONGEST_DECLARATION), (byte) '>');
            if (Arrays.equals(begin, DECLARATION) && length > 0) {
                frame.skipBytes(length + 1);
            }
        }
    }

    private static Token violation(String text) {
        return new Token.Violation(Token.Rule.NOT_WELL_FORMED, text);
    }

    /** Forgets what has come. */
    void discard() {
        waiting.forEach(ByteBuf::release);
        waiting.clear();
        waitingBytes = 0;
    }
}

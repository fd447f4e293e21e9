package org.trestle.protocol.xml;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.FastThreadLocal;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of one stream into tokens: the header, each complete first-level element, and the closing tag. The
 * tokens do not depend on how the input is chunked. The input must be well-formed UTF-8 XML within the
 * {@link XmlLimits}, and must not contain what RFC 6120 11.1 forbids: comments, processing instructions, document
 * types, and entities other than the five predefined ones. Not thread-safe.
 *
 * <p>The buffer holds at most one incomplete element within the size limit, plus the input that has not been scanned
 * yet. The caller must therefore call {@link #next()} until it returns null, or stop appending.
 */
public final class Tokenizer {
    private static final byte[] NOTHING = new byte[0];
    /** The largest buffer that is kept for reuse once it is empty. */
    private static final int MAX_RETAINED_BYTES = 4096;
    /**
     * One reusable buffer per thread. A tokenizer that has consumed all its input leaves its buffer here for the next
     * one, so that idle streams hold no buffer.
     */
    private static final FastThreadLocal<byte[]> SPARE_BUFFER = new FastThreadLocal<>() {
        @Override
        protected byte[] initialValue() {
            return NOTHING;
        }
    };

    private static final int MAX_DECLARATION_BYTES = 256;

    private static final Pattern DECLARATION =
            Pattern.compile("<\\?xml[ \\t\\r\\n]+version[ \\t\\r\\n]*=[ \\t\\r\\n]*(?:'1\\.0'|\"1\\.0\")"
                    + "(?:[ \\t\\r\\n]+encoding[ \\t\\r\\n]*=[ \\t\\r\\n]*(?:'([A-Za-z][\\w.-]*)'|\"([A-Za-z][\\w.-]*)\"))?"
                    + "(?:[ \\t\\r\\n]+standalone[ \\t\\r\\n]*=[ \\t\\r\\n]*(?:'(?:yes|no)'|\"(?:yes|no)\"))?"
                    + "[ \\t\\r\\n]*\\?>");

    private enum State {
        /** No input has been consumed yet. */
        START,
        /** The stream has been restarted. Leading whitespace still belongs to the previous stream. */
        RESTART,
        /** Whitespace or the XML declaration has been consumed, but not the header. */
        PROLOG,
        /** Between first-level elements. */
        STREAM,
        /** The stream has ended, or a violation has occurred. */
        OVER
    }

    private XmlLimits limits;
    private State state = State.START;
    private TopLevelElementScanner scanner;

    private byte[] buffer = NOTHING;
    /** The start of the header, tag or first-level element that is being read. */
    private int start;

    private int end;
    private boolean emptyStream;

    public Tokenizer(XmlLimits limits) {
        this.limits = limits;
        this.scanner = new TopLevelElementScanner(limits);
    }

    /** Consumes all readable bytes of {@code in}. Bytes after the end of the stream are discarded. */
    public void append(ByteBuf in) {
        int length = in.readableBytes();
        if (state == State.OVER) {
            in.skipBytes(length);
            return;
        }
        makeRoom(length);
        in.readBytes(buffer, end, length);
        end += length;
    }

    void append(byte[] in) {
        makeRoom(in.length);
        System.arraycopy(in, 0, buffer, end, in.length);
        end += in.length;
    }

    /** Returns the number of buffered bytes that are not part of a token yet, excluding leading whitespace. */
    public int buffered() {
        int from = start;
        while (from < end && XmlChars.isBlank(buffer[from])) {
            from++;
        }
        return end - from;
    }

    /**
     * Expects a new header, for example after SASL (RFC 6120 4.3.3). Bytes that are already buffered belong to the new
     * stream.
     */
    public void restart(XmlLimits limits) {
        this.limits = limits;
        scanner = new TopLevelElementScanner(limits);
        state = State.RESTART;
        emptyStream = false;
    }

    /** Changes the limits, starting with the next first-level element. Must be called between two tokens. */
    public void withLimits(XmlLimits limits) {
        this.limits = limits;
        scanner.withLimits(limits);
    }

    /** Returns the next token, or null if more bytes are needed or the stream has ended. */
    public @Nullable Token next() {
        if (state == State.OVER) {
            return null;
        }
        Token token;
        try {
            token = read();
        } catch (XmlViolationException broken) {
            token = broken.violation();
        }
        if (token instanceof Token.Violation || token instanceof Token.Close) {
            state = State.OVER;
            start = 0;
            end = 0;
            buffer = NOTHING;
            scanner.reset();
        } else if (token == null && start == end) {
            start = 0;
            end = 0;
            if (buffer.length > 0 && buffer.length <= MAX_RETAINED_BYTES) {
                SPARE_BUFFER.set(buffer);
            }
            buffer = NOTHING;
        }
        return token;
    }

    private @Nullable Token read() {
        if (emptyStream) {
            return new Token.Close();
        }
        if (!scanner.started() && !beginTag()) {
            return null;
        }
        if (buffer[start + 1] == '?') {
            return declaration() ? read() : null;
        }
        int stop = Math.min(end, start + limits.maxBytes());
        boolean whole = scanner.scan(buffer, start, stop, state == State.STREAM);
        if (!whole) {
            requireRoom();
            return null;
        }
        return state == State.STREAM ? child() : header();
    }

    /** Throws if the incomplete element or header in the buffer already exceeds the size limit. */
    private void requireRoom() {
        if (end - start > limits.maxBytes()) {
            throw XmlViolationException.limit("more than " + limits.maxBytes() + " bytes in one "
                    + (state == State.STREAM ? "first-level element" : "stream header"));
        }
    }

    /** Skips whitespace up to a {@code <}. Returns false until that character and the next one have arrived. */
    private boolean beginTag() {
        while (start < end && XmlChars.isBlank(buffer[start])) {
            start++;
            state = state == State.START ? State.PROLOG : state;
        }
        if (start == end) {
            return false;
        }
        byte first = buffer[start];
        if (first != '<') {
            throw notATag(first);
        }
        if (start + 1 == end) {
            return false;
        }
        byte second = buffer[start + 1];
        if (second == '!' || (second == '?' && state != State.START && state != State.RESTART)) {
            throw new XmlViolationException(
                    Token.Rule.RESTRICTED_XML, "comments, document types and processing instructions are not allowed");
        }
        if (second == '/' && state != State.STREAM) {
            throw XmlViolationException.notWellFormed("an end tag before the stream header");
        }
        return true;
    }

    private XmlViolationException notATag(byte first) {
        if (state != State.STREAM) {
            // A stream in UTF-16 or UTF-32 begins with a zero byte or a byte order mark.
            return first == 0 || first == (byte) 0xFE || first == (byte) 0xFF
                    ? new XmlViolationException(Token.Rule.UNSUPPORTED_ENCODING, "the stream is not in UTF-8")
                    : XmlViolationException.notWellFormed("the stream does not begin with a tag");
        }
        return first >= 0 && first < ' '
                ? XmlViolationException.notWellFormed("a character that XML does not allow")
                : new XmlViolationException(Token.Rule.BAD_FORMAT, "text between first-level elements");
    }

    /** Reads the XML declaration (XML 1.0 2.8). Returns false if it is incomplete. */
    private boolean declaration() {
        int stop = Math.min(end, start + MAX_DECLARATION_BYTES);
        int close = start + 2;
        while (close < stop && buffer[close] != '>') {
            close++;
        }
        if (close >= stop) {
            if (end - start > MAX_DECLARATION_BYTES) {
                throw XmlViolationException.limit(
                        "an XML declaration of more than " + MAX_DECLARATION_BYTES + " bytes");
            }
            return false;
        }
        String text = new String(buffer, start, close + 1 - start, StandardCharsets.ISO_8859_1);
        Matcher matcher = DECLARATION.matcher(text);
        if (!matcher.matches()) {
            throw text.startsWith("<?xml")
                    ? XmlViolationException.notWellFormed("not an XML declaration of version 1.0")
                    : new XmlViolationException(Token.Rule.RESTRICTED_XML, "processing instructions are not allowed");
        }
        String encoding = matcher.group(1) != null ? matcher.group(1) : matcher.group(2);
        if (encoding != null && !encoding.equalsIgnoreCase("UTF-8")) {
            throw new XmlViolationException(
                    Token.Rule.UNSUPPORTED_ENCODING, "the stream declares an encoding other than UTF-8");
        }
        start = close + 1;
        state = State.PROLOG;
        return true;
    }

    private Token header() {
        StartTag tag = scanner.header(buffer, start);
        emptyStream = scanner.emptyHeader();
        start += scanner.scanned();
        scanner.reset();
        state = State.STREAM;
        return new Token.Header(tag);
    }

    private Token child() {
        Token token = scanner.isStreamEnd() ? new Token.Close() : scanner.child(buffer, start);
        start += scanner.scanned();
        scanner.reset();
        return token;
    }

    private void makeRoom(int length) {
        if (buffer.length == 0 && length > 0) {
            buffer = SPARE_BUFFER.get();
            SPARE_BUFFER.set(NOTHING);
        }
        if (buffer.length - end >= length) {
            return;
        }
        int held = end - start;
        byte[] target = buffer;
        if (buffer.length - held < length) {
            target = new byte[Math.max(held + length, Math.min(2 * buffer.length, held + limits.maxBytes()))];
        }
        System.arraycopy(buffer, start, target, 0, held);
        buffer = target;
        start = 0;
        end = held;
    }

    /** Returns the size of the buffer, which can be larger than the input that it holds. */
    public int capacity() {
        return buffer.length;
    }
}

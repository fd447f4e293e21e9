package org.trestle.deploy.bench.client;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Splits an XMPP stream into its top-level elements without parsing them. The opening and closing tags of the stream
 * count as elements. The benchmarks send only ASCII, so each byte becomes one character.
 */
final class ElementFramer {
    private static final int INITIAL_BYTES = 256;
    private static final byte[] STREAM_START = "<stream:stream".getBytes(StandardCharsets.US_ASCII);

    private byte[] buffer = new byte[INITIAL_BYTES];
    private int length;
    private int elementStart;
    private int tagStart = -1;
    private int depth;
    private byte quote;

    /** Consumes the input, and passes each element that it completes to {@code elements}. */
    void feed(ByteBuf input, Consumer<String> elements) {
        int position = length;
        length += input.readableBytes();
        if (length > buffer.length) {
            buffer = Arrays.copyOf(buffer, length);
        }
        input.readBytes(buffer, position, length - position);
        for (; position < length; position++) {
            byte next = buffer[position];
            if (tagStart < 0) {
                if (next == '<') {
                    tagStart = position;
                    elementStart = depth == 0 ? position : elementStart;
                }
            } else if (quote != 0) {
                quote = next == quote ? 0 : quote;
            } else if (next == '\'' || next == '"') {
                quote = next;
            } else if (next == '>') {
                endTag(position, elements);
            }
        }
        discardConsumed();
    }

    private void endTag(int end, Consumer<String> elements) {
        int start = tagStart;
        tagStart = -1;
        if (buffer[start + 1] == '?') {
            return;
        }
        if (buffer[start + 1] == '/') {
            depth = Math.max(0, depth - 1);
        } else if (buffer[end - 1] != '/' && !isStreamStart(start, end)) {
            depth++;
        }
        if (depth == 0) {
            elements.accept(new String(buffer, elementStart, end + 1 - elementStart, StandardCharsets.ISO_8859_1));
        }
    }

    private boolean isStreamStart(int start, int end) {
        int nameEnd = start + STREAM_START.length;
        return depth == 0
                && nameEnd <= end
                && Arrays.equals(buffer, start, nameEnd, STREAM_START, 0, STREAM_START.length);
    }

    private void discardConsumed() {
        if (depth == 0 && tagStart < 0) {
            length = 0;
            return;
        }
        length -= elementStart;
        System.arraycopy(buffer, elementStart, buffer, 0, length);
        tagStart = tagStart < 0 ? tagStart : tagStart - elementStart;
        elementStart = 0;
    }
}

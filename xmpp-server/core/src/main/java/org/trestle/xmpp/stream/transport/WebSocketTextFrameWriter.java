package org.trestle.xmpp.stream.transport;

import io.netty.buffer.ByteBuf;

/**
 * Writes unfragmented, unmasked WebSocket text frames (RFC 6455 5.2) directly into the output buffer. Space for the
 * header is reserved first, and filled in when the length is known.
 */
final class WebSocketTextFrameWriter {
    private static final int WHOLE_TEXT = 0x81;
    private static final int MAX_SHORT_PAYLOAD_BYTES = 125;
    private static final int TWO_OCTETS = 126;
    private static final int EIGHT_OCTETS = 127;
    /** The header size of most frames, which have a two-byte length. */
    private static final int USUAL_HEADER_BYTES = 4;

    private WebSocketTextFrameWriter() {}

    /** Reserves a frame header, after which the caller appends the payload. Returns the offset of the frame. */
    static int begin(ByteBuf out) {
        int from = out.writerIndex();
        out.writeInt(0);
        return from;
    }

    /** Completes the header of the frame at this offset. */
    static void end(ByteBuf out, int from) {
        int length = out.writerIndex() - from - USUAL_HEADER_BYTES;
        int head = length <= MAX_SHORT_PAYLOAD_BYTES ? 2 : length <= 0xffff ? USUAL_HEADER_BYTES : 10;
        if (head != USUAL_HEADER_BYTES) {
            out.ensureWritable(Math.max(0, head - USUAL_HEADER_BYTES));
            out.setBytes(from + head, out, from + USUAL_HEADER_BYTES, length);
            out.writerIndex(from + head + length);
        }
        out.setByte(from, WHOLE_TEXT);
        if (head == 2) {
            out.setByte(from + 1, length);
        } else if (head == USUAL_HEADER_BYTES) {
            out.setByte(from + 1, TWO_OCTETS).setShort(from + 2, length);
        } else {
            out.setByte(from + 1, EIGHT_OCTETS).setLong(from + 2, length);
        }
    }
}

package org.trestle.cluster.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.Varint;
import org.trestle.cluster.api.NodeId;

/** The encodings shared by commands and snapshots. Readers check every length before allocating memory. */
final class StateEncoding {
    private static final char REPLACEMENT = '\uFFFD';

    /** Signals that the input is not a valid encoding. */
    static final class MalformedException extends IOException {
        private static final long serialVersionUID = 1L;

        MalformedException(String message) {
            super(message);
        }
    }

    private StateEncoding() {}

    static void number(DataOutput out, long value) throws IOException {
        Varint.write(value, out, DataOutput::writeByte);
    }

    static long number(DataInput in, long limit) throws IOException {
        long value;
        try {
            value = Varint.readNonNegative(in, DataInput::readByte);
        } catch (IllegalArgumentException tooLong) {
            throw new MalformedException("a number of more than 63 bits");
        }
        if (value > limit) {
            throw new MalformedException(value + " is more than " + limit);
        }
        return value;
    }

    static int count(DataInput in, int limit) throws IOException {
        return (int) number(in, limit);
    }

    static void bytes(DataOutput out, byte[] value) throws IOException {
        number(out, value.length);
        out.write(value);
    }

    static byte[] bytes(DataInput in, int limit) throws IOException {
        byte[] value = new byte[count(in, limit)];
        in.readFully(value);
        return value;
    }

    static void text(DataOutput out, String value) throws IOException {
        bytes(out, value.getBytes(StandardCharsets.UTF_8));
    }

    /** Reads a non-empty string of valid UTF-8. */
    static String text(DataInput in, int limit) throws IOException {
        byte[] read = bytes(in, limit);
        if (read.length == 0) {
            throw new MalformedException("an empty text");
        }
        // Decode with the fast, lenient decoder first. It turns invalid bytes into U+FFFD, so the slower, strict
        // decoder is needed only if the result contains that character, which may also be genuine.
        String text = new String(read, StandardCharsets.UTF_8);
        return text.indexOf(REPLACEMENT) < 0
                ? text
                : StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(read))
                        .toString();
    }

    static void node(DataOutput out, NodeId node) throws IOException {
        out.writeLong(Long.parseUnsignedLong(node.value(), 16));
    }

    static NodeId node(DataInput in) throws IOException {
        return NodeIdInterner.of(in.readLong());
    }

    static void address(DataOutput out, NodeAddress address) throws IOException {
        text(out, address.host());
        number(out, address.port());
    }

    static NodeAddress address(DataInput in) throws IOException {
        String host = text(in, 1024);
        return new NodeAddress(host, (int) number(in, 65535));
    }

    static void member(DataOutput out, MemberRecord member) throws IOException {
        node(out, member.id());
        text(out, member.name());
        address(out, member.cluster());
        address(out, member.client());
    }

    static MemberRecord member(DataInput in) throws IOException {
        return new MemberRecord(node(in), text(in, StateLimits.NAME_BYTES), address(in), address(in));
    }
}

package org.trestle.cluster.state;

import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The state machine's result for a command.
 *
 * @param index the log index of the entry
 * @param detail the conflicting row, the owner of the address, or the reason for a rejection; may be empty
 */
record StateMachineResult(Status status, long index, String detail) {

    /** The numeric codes must never change. */
    enum Status {
        APPLIED(0),
        /** The command had no effect, because the session no longer owns the JID or the node's epoch has ended. */
        NOTHING(1),
        /** A row did not have the expected version. */
        CONFLICT(2),
        /** The node that requested the bind or attach has since been declared lost or has started a new epoch. */
        DEPOSED(3),
        /** Another member that is up has this cluster address. */
        ADDRESS_TAKEN(4),
        /** The node was removed. */
        REMOVED(5),
        /** The command is malformed or exceeds a limit. */
        REJECTED(6),
        /** The replicated state is full. */
        FULL(7);

        private final int code;

        Status(int code) {
            this.code = code;
        }

        private static @Nullable Status of(int code) {
            for (Status status : values()) {
                if (status.code == code) {
                    return status;
                }
            }
            return null;
        }
    }

    static StateMachineResult of(Status status, long index) {
        return new StateMachineResult(status, index, "");
    }

    byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(16);
        try {
            DataOutputStream out = new DataOutputStream(bytes);
            out.writeByte(status.code);
            StateEncoding.number(out, index);
            out.write(detail.getBytes(StandardCharsets.UTF_8));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    static StateMachineResult decode(byte[] reply) {
        try {
            ByteBufInputStream in = new ByteBufInputStream(Unpooled.wrappedBuffer(reply));
            int code = in.readUnsignedByte();
            long index = StateEncoding.number(in, Long.MAX_VALUE);
            int left = in.available(); // Avoid readAllBytes(), which would allocate 8 KiB per reply.
            String detail = new String(reply, reply.length - left, left, StandardCharsets.UTF_8);
            Status status = Status.of(code);
            return status == null
                    ? new StateMachineResult(Status.REJECTED, index, "unknown reply status " + code)
                    : new StateMachineResult(status, index, detail);
        } catch (IOException notAReply) {
            return new StateMachineResult(Status.REJECTED, 0, "malformed reply: " + notAReply.getMessage());
        }
    }
}

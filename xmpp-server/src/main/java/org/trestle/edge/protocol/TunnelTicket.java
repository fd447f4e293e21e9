package org.trestle.edge.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.security.SecureRandom;
import java.time.Duration;

/** A random single-use value that connects a node's data connection with a waiting client. */
public record TunnelTicket(long high, long low) {
    /** The first byte of a data connection. A control link begins with a TLS record instead. */
    public static final int MARKER = 0x01;

    /** The length of the marker and the ticket. */
    public static final int PREAMBLE_BYTES = 17;

    /** The time within which the node must present a ticket. */
    public static final Duration LIFETIME = Duration.ofSeconds(2);

    public static TunnelTicket create(SecureRandom random) {
        return new TunnelTicket(random.nextLong(), random.nextLong());
    }

    /** Consumes a complete preamble. */
    public static TunnelTicket read(ByteBuf preamble) {
        preamble.skipBytes(1);
        return new TunnelTicket(preamble.readLong(), preamble.readLong());
    }

    /** Returns the bytes with which the data connection begins. */
    public ByteBuf preamble() {
        return Unpooled.buffer(PREAMBLE_BYTES).writeByte(MARKER).writeLong(high).writeLong(low);
    }

    @Override
    public String toString() {
        return "TunnelTicket[secret]";
    }
}

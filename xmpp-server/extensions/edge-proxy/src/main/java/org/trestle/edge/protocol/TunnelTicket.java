package org.trestle.edge.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.security.SecureRandom;
import java.time.Duration;

/**
 * A random single-use value that identifies a waiting connection on the edge. A node presents it at the start of a data
 * connection, so that the edge can join the two.
 */
public record TunnelTicket(long high, long low) {
    /**
     * The first byte that a node sends on a data connection. It lets the edge distinguish such a connection from a
     * control connection, which begins with a TLS record.
     */
    public static final int MARKER = 0x01;

    /** The length in bytes of the preamble of a data connection: one marker byte and the 16-byte ticket. */
    public static final int PREAMBLE_BYTES = 17;

    /**
     * The time within which a node must open the requested data connection to the edge and present the ticket on it.
     */
    public static final Duration LIFETIME = Duration.ofSeconds(2);

    public static TunnelTicket create(SecureRandom random) {
        return new TunnelTicket(random.nextLong(), random.nextLong());
    }

    /**
     * Reads the ticket from the first bytes of a data connection. The buffer must contain all {@link #PREAMBLE_BYTES}
     * bytes.
     */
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

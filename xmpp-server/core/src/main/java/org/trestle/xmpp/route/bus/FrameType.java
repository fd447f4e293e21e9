package org.trestle.xmpp.route.bus;

import io.netty.buffer.ByteBuf;

/** The first byte of each frame on the node bus. The values are part of the protocol between nodes. */
public final class FrameType {
    // Routing frames, which FrameCodec encodes.
    static final int STANZA = 0x10;
    static final int PAUSE = 0x11;
    static final int RESUME = 0x12;
    static final int PRESENCE_AVAILABLE = 0x13;
    static final int PRESENCE_UNAVAILABLE = 0x14;
    static final int TRACKED = 0x15;
    static final int RECEIPTS = 0x16;
    static final int CONNECTION_CLOSED = 0x17;
    static final int COMPONENT_DISCONNECTED = 0x18;

    static final int BROADCAST = 0x19;
    static final int BROADCAST_REQUEST = 0x1a;
    static final int REFUSAL = 0x1b;

    /** A batch of session replication records. */
    public static final int REPLICATION = 0x20;

    /**
     * A stanza for another server, or a replication update for an outbound server-to-server link.
     */
    public static final int FEDERATION = 0x30;

    private FrameType() {}

    public static boolean isReplication(ByteBuf frame) {
        return of(frame) == REPLICATION;
    }

    /**
     * Returns whether a frame has replication records, which its receiver only stores. A replication frame without records
     * makes its sender wait until the receiver has forwarded the stanzas that it has.
     */
    public static boolean hasReplicationRecords(ByteBuf frame) {
        return isReplication(frame) && frame.readableBytes() > 1;
    }

    /** Returns the type of a frame without consuming it, or 0 if the frame is empty. */
    public static int of(ByteBuf frame) {
        return frame.isReadable() ? frame.getByte(frame.readerIndex()) : 0;
    }
}

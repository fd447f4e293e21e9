package org.trestle.xmpp.federation.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stanza.StanzaCodec;

/** The kinds of federation frames on the node bus. The second byte of a frame is the code of its kind. */
enum FederationFrameType {
    /** To the owner: a stanza to send. */
    FORWARD(1),
    /**
     * Sent to the standby node: starts a new replica of a link's queue. The stanzas follow in {@link #APPEND} frames.
     */
    RESET(2),
    /** To the standby: a local session and the remote addresses that have its presence. */
    PRESENCE(3),
    /** To the standby: a stanza that was queued. */
    APPEND(4),
    /** To the standby: the number of stanzas that have left the queue. It also keeps the replica from expiring. */
    TRIM(5),
    /** To the standby: the resumption ID of a new stream. */
    STREAM(6),
    /** To a former standby: deletes the replica. */
    DROP(7),
    /** To the standby: asks it to take the link over. */
    HAND_OVER(8),
    /** To the standby: the handled count of a resumable inbound stream. */
    COUNT(9);

    private static final FederationFrameType[] ALL = values();

    private final int code;

    FederationFrameType(int code) {
        this.code = code;
    }

    /** Builds a frame of this kind that carries a stanza. The stanza's addresses identify the link. */
    ByteBuf with(QueuedStanza stanza) {
        ByteBuf out = ByteBufAllocator.DEFAULT.buffer(stanza.stanza().payload().length + 192);
        stanza.write(out.writeByte(FrameType.FEDERATION).writeByte(code));
        return out;
    }

    /** Builds the header of a frame of this kind for the link or stream with this key. The caller may append a body. */
    ByteBuf about(String key) {
        ByteBuf out = ByteBufAllocator.DEFAULT
                .buffer(128)
                .writeByte(FrameType.FEDERATION)
                .writeByte(code);
        StanzaCodec.text(out, key);
        return out;
    }

    /**
     * Consumes the first two bytes of a frame and returns its kind. Returns null for an unknown kind, which a newer
     * release may send.
     */
    static @Nullable FederationFrameType read(ByteBuf in) {
        int found = in.skipBytes(1).readByte();
        for (FederationFrameType kind : ALL) {
            if (kind.code == found) {
                return kind;
            }
        }
        return null;
    }
}

package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.route.bus.FrameType;

/** The kinds of federation frames on the node bus. The second byte of a frame is the code of its kind. */
enum FederationFrameType {
    /** Sent to the node that owns an outbound link: a stanza to send to the remote server. */
    FORWARD(1),
    /**
     * Sent to the standby node: starts a new replica of a link's queue. It ends with the number of stanzas, which follow in
     * {@link #APPEND} frames.
     */
    RESET(2),
    /**
     * Sent to the standby node: a local session, and the remote addresses that have received its available presence.
     */
    PRESENCE(3),
    /** Sent to the standby node: a stanza to append to its replica of a link's queue. */
    APPEND(4),
    /**
     * Sent to the standby node: the number of stanzas to remove from the head of its replica of a link's queue. The
     * frame also serves as a heartbeat that keeps the replica from expiring.
     */
    TRIM(5),
    /** Sent to the standby node: the resumption ID (XEP-0198) of a link's new outbound stream. */
    STREAM(6),
    /** Sent to a former standby node: asks it to delete its replica of a link's queue. */
    DROP(7),
    /** Sent to the standby node: asks it to become the owner of an outbound link. */
    TRANSFER(8),
    /** Sent to the standby node: the handled count (XEP-0198) of a resumable inbound stream. */
    COUNT(9),
    /**
     * Sent to the owner of a link, with a token: asks for {@link #CONFIRMED} once the owner's standbys have all stanzas
     * that the sender has forwarded so far.
     */
    CONFIRM(10),
    /** The answer to {@link #CONFIRM}, with its token. */
    CONFIRMED(11),
    /** Sent to the owner of a link by a node that may be its standby, but has no replica: asks for the whole queue. */
    RESYNCHRONIZE(12),

    /** Sent to the standby node: the handled count and journal entries of an inbound stream. */
    JOURNAL(13);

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

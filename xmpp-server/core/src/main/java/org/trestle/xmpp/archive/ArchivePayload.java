package org.trestle.xmpp.archive;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * The stored form of a message in an account's archive: a version byte, followed by the {@link StanzaCodec} encoding.
 * The message is stored with its {@code from} and {@code to} addresses and without a stanza ID, so the sender's and the
 * recipient's archives can share one record.
 */
public final class ArchivePayload {
    private static final int VERSION = 1;
    private static final int HEADER_ESTIMATE_BYTES = 192;

    private ArchivePayload() {}

    public static byte[] encode(Message message) {
        ByteBuf out = Unpooled.buffer(message.payload().length + HEADER_ESTIMATE_BYTES);
        StanzaCodec.write(out.writeByte(VERSION), message);
        return ByteBufUtil.getBytes(out);
    }

    /** @throws IllegalArgumentException if the bytes are not a message in a known version */
    public static Message decode(byte[] payload) {
        return (Message) StanzaCodec.translated(decodeNew(payload));
    }

    /** Like {@link #decode}, for a message that has just been accepted, and whose content was translated then. */
    public static Message decodeNew(byte[] payload) {
        try {
            ByteBuf in = Unpooled.wrappedBuffer(payload);
            if (in.readByte() == VERSION && StanzaCodec.read(in) instanceof Message message) {
                return message;
            }
        } catch (IndexOutOfBoundsException truncated) {
            throw new IllegalArgumentException("an archived message is truncated", truncated);
        }
        throw new IllegalArgumentException("an archived message has an unknown format");
    }
}

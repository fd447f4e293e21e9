package org.trestle.feature.offline;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * A stored offline message.
 *
 * @param since when it was stored
 * @param dated whether it already has a delay stamp, because it comes from the queue of a session that ended
 * @param restricted whether its sender may be anonymous or a guest, so that it is charged to a separate, smaller quota
 * @param archived whether the account's archive has the message too
 * @param sequence identifies the message if its sender resends it after a failover, or null
 */
record OfflineMessage(
        Message message,
        Instant since,
        boolean dated,
        boolean restricted,
        boolean archived,
        @Nullable SenderSequence sequence) {

    /** The sequence number with which a message was routed. */
    record SenderSequence(String sequenceId, int sequenceNumber) implements StanzaOrigin {
        static @Nullable SenderSequence of(StanzaOrigin origin) {
            return origin.sequenceNumber() == 0
                    ? null
                    : new SenderSequence(origin.sequenceId(), origin.sequenceNumber());
        }

        @Override
        public LogPosition logPosition() {
            return LogPosition.NONE;
        }
    }

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int CHAT = 1;
    private static final int DATED = 2;
    /**
     * The flag of a message that counts against the smaller quota for anonymous senders and guests.
     */
    private static final int RESTRICTED = 4;

    /**
     * The flag bit that marks an offline message which is also in the account's archive.
     */
    private static final int ARCHIVED = 8;

    /** The flag of a row that has a {@link SenderSequence} before its payload. */
    private static final int SEQUENCED = 16;

    /** The flag of a message that the stop of the last node has returned to this account. */
    private static final int ERROR = 32;

    OfflineMessage(Message message, Instant since, boolean dated) {
        this(message, since, dated, false);
    }

    OfflineMessage(Message message, Instant since, boolean dated, boolean restricted) {
        this(message, since, dated, restricted, false, null);
    }

    OfflineMessage asArchived() {
        return new OfflineMessage(message, since, dated, restricted, true, sequence);
    }

    /**
     * Returns whether an encoded message has the {@link #RESTRICTED} flag, without decoding the message. The flags are
     * in the second byte, after the format version.
     */
    static boolean isRestricted(byte[] value) {
        return value.length > 1 && (value[1] & RESTRICTED) != 0;
    }

    /** Encodes a flags byte, the time in milliseconds, the attributes to, from, id and language, any sequence, and the payload. */
    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeByte((message.type() == Message.Type.CHAT ? CHAT : 0)
                    | (message.isError() ? ERROR : 0)
                    | (dated ? DATED : 0)
                    | (restricted ? RESTRICTED : 0)
                    | (archived ? ARCHIVED : 0)
                    | (sequence == null ? 0 : SEQUENCED));
            out.writeLong(since.toEpochMilli());
            text(out, message.to());
            text(out, message.from());
            text(out, message.id());
            text(out, message.lang());
            if (sequence != null) {
                out.writeUTF(sequence.sequenceId());
                out.writeInt(sequence.sequenceNumber());
            }
            out.write(message.payload());
        });
    }

    private static void text(DataOutputStream out, @Nullable Object value) throws IOException {
        byte[] text = value == null ? null : value.toString().getBytes(StandardCharsets.UTF_8);
        out.writeInt(text == null ? -1 : text.length);
        if (text != null) {
            out.write(text);
        }
    }

    /** Decodes a stored message. Returns null if the bytes are not a message in this version's format. */
    static @Nullable OfflineMessage decode(byte[] value) {
        try {
            return FORMAT.read(value, OfflineMessage::decode);
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }

    private static OfflineMessage decode(DataInputStream in) throws IOException {
        int flags = in.readByte();
        Instant since = Instant.ofEpochMilli(in.readLong());
        Message.Type ordinary = (flags & CHAT) != 0 ? Message.Type.CHAT : Message.Type.NORMAL;
        Message.Type type = (flags & ERROR) != 0 ? Message.Type.ERROR : ordinary;
        Jid to = jid(text(in));
        Jid from = jid(text(in));
        String id = text(in);
        String lang = text(in);
        SenderSequence sequence = (flags & SEQUENCED) == 0 ? null : new SenderSequence(in.readUTF(), in.readInt());
        Message message = new Message(type, to, from, id, lang, Payload.translated(in.readAllBytes()));
        return new OfflineMessage(
                message, since, (flags & DATED) != 0, (flags & RESTRICTED) != 0, (flags & ARCHIVED) != 0, sequence);
    }

    private static @Nullable String text(DataInputStream in) throws IOException {
        int length = in.readInt();
        return length < 0 ? null : new String(in.readNBytes(length), StandardCharsets.UTF_8);
    }

    private static Jid jid(@Nullable String text) {
        if (text == null) {
            throw new IllegalArgumentException("an address is missing");
        }
        return Jid.of(text);
    }

    /** Returns the message with the server's delay stamp in UTC (XEP-0203). The original payload is unchanged. */
    Message delivered() {
        Jid to = message.to();
        if (dated || to == null) {
            return message;
        }
        byte[] before = message.payload();
        byte[] delay = ("<delay xmlns='urn:xmpp:delay'" + XmlWriter.attribute("from", to.domain()) + " stamp='"
                        + since.truncatedTo(ChronoUnit.MILLIS) + "'>Offline Storage</delay>")
                .getBytes(StandardCharsets.UTF_8);
        byte[] all = new byte[before.length + delay.length];
        System.arraycopy(before, 0, all, 0, before.length);
        System.arraycopy(delay, 0, all, before.length, delay.length);
        return new Message(message.type(), to, message.from(), message.id(), message.lang(), Payload.of(all));
    }
}

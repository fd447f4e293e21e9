package org.trestle.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.protocol.stanza.Payload;

/**
 * A row of a room's history: one event, followed by fields that only readers of the history need. A row may end after
 * the event, and older releases stop reading there.
 *
 * @param sender the sender's real JID; empty if the room sent the message or the row does not contain the JID
 * @param nonAnonymous whether the room was non-anonymous when the message was sent
 * @param tombstone the tombstone of the message that this one retracts
 * @param archiveId the message's ID in the room's archive in the store; empty if it was not archived when it was sent
 */
public record HistoryEntry(
        GroupMessage message,
        String sender,
        boolean nonAnonymous,
        @Nullable Tombstone tombstone,
        String archiveId) {

    public HistoryEntry(GroupMessage message, String sender, boolean nonAnonymous, @Nullable Tombstone tombstone) {
        this(message, sender, nonAnonymous, tombstone, "");
    }
    /**
     * The placeholder that replaces a retracted message in the archive; {@code version} is the log index of that
     * message.
     *
     * <p>A tombstone is stored inside the history row of the retraction notice. It has no row of its own, because every
     * new history row is broadcast to all occupants and sorts as the newest message.
     */
    public record Tombstone(long version, String id, HistoryEntry remains) {}

    /** Returns the same message with different content. */
    public HistoryEntry with(byte[] content) {
        return new HistoryEntry(
                new GroupMessage(
                        message.nick(), message.session(), message.occupant(), message.id(), "", content, message.at()),
                sender,
                nonAnonymous,
                null);
    }

    public HistoryEntry withArchiveId(String id) {
        return new HistoryEntry(message, sender, nonAnonymous, tombstone, id);
    }

    /** Returns this entry without the sender's session, which matters only until the message has been broadcast. */
    public HistoryEntry withoutSession() {
        GroupMessage detached = new GroupMessage(
                message.nick(), "", message.occupant(), message.id(), message.lang(), message.content(), message.at());
        return new HistoryEntry(detached, sender, nonAnonymous, tombstone, archiveId);
    }

    /** Encodes the entry as the payload of a record in the room's archive, which {@link #decode} can read. */
    public byte[] encodeRecord() {
        return new HistoryEntry(withoutSession().message, sender, nonAnonymous, null).encode();
    }

    public byte[] encode() {
        return encode(RoomEventSourceStanza.NONE);
    }

    /** Encodes the entry as a history row. The encoding is also a valid {@link ReplicatedRoomEventBatch}. */
    public byte[] encode(RoomEventSourceStanza origin) {
        return RoomEvent.FORMAT.write(out -> {
            RoomEvent.writeAll(List.of(message), out);
            out.writeUTF(sender);
            out.writeBoolean(nonAnonymous);
            out.writeBoolean(tombstone != null);
            if (tombstone != null) {
                out.writeLong(tombstone.version());
                out.writeUTF(tombstone.id());
                VersionedEncoding.bytes(out, tombstone.remains().encode());
            }
            origin.write(out);
            if (!archiveId.isEmpty()) {
                out.writeUTF(archiveId);
            }
        });
    }

    public static HistoryEntry decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            GroupMessage stored = (GroupMessage) RoomEvent.readAll(in).get(0);
            byte[] content = Payload.translated(stored.content()).bytes();
            GroupMessage message = new GroupMessage(
                    stored.nick(),
                    stored.session(),
                    stored.occupant(),
                    stored.id(),
                    stored.lang(),
                    content,
                    stored.at());
            if (in.available() == 0) {
                return new HistoryEntry(message, "", false, null);
            }
            HistoryEntry entry = new HistoryEntry(
                    message,
                    in.readUTF(),
                    in.readBoolean(),
                    in.readBoolean()
                            ? new Tombstone(in.readLong(), in.readUTF(), decode(VersionedEncoding.bytes(in)))
                            : null);
            if (in.available() > 0) {
                RoomEventSourceStanza.read(in);
            }
            return in.available() > 0 ? entry.withArchiveId(in.readUTF()) : entry;
        });
    }

    /** Writes empty history fields, for events that are not stored in the history. */
    static void writeEmptyFields(DataOutputStream out) throws IOException {
        out.writeUTF("");
        out.writeBoolean(false);
        out.writeBoolean(false);
    }

    /** Skips the history fields that follow the event. */
    static void skip(DataInputStream in) throws IOException {
        in.skipBytes(in.readUnsignedShort());
        in.readBoolean();
        if (in.readBoolean()) {
            in.readLong();
            in.readUTF();
            VersionedEncoding.bytes(in);
        }
    }
}

package org.trestle.xmpp.feature.muc;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.xmpp.feature.muc.RoomEvent.Said;

/**
 * A row of a room's history: one event, and behind it what only readers of the history need. Rows may end after the event, and nodes
 * that know nothing else stop reading there.
 *
 * @param sender who he really is; empty when the room has said it, or the row does not tell
 * @param open whether everybody saw that at the time
 * @param tombstone of the message that this one takes back
 */
record Kept(
        Said said, String sender, boolean open, @Nullable Tombstone tombstone) {
    /** What is left of a message, and where that was. Not in a row of its own: a row that is written is told to all, and is the newest. */
    record Tombstone(long version, String id, Kept left) {}

    /** The same message with other content. */
    Kept with(byte[] content) {
        return new Kept(
                new Said(said.nick(), said.session(), said.occupant(), said.id(), "", content, said.at()),
                sender,
                open,
                null);
    }

    byte[] encode() {
        return encode(Origin.NONE);
    }

    /** As {@link Happened} reads it, too. */
    byte[] encode(Origin origin) {
        return RoomEvent.FORMAT.write(out -> {
            RoomEvent.writeAll(List.of(said), out);
            out.writeUTF(sender);
            out.writeBoolean(open);
            out.writeBoolean(tombstone != null);
            if (tombstone != null) {
                out.writeLong(tombstone.version());
                out.writeUTF(tombstone.id());
                ByteFormat.bytes(out, tombstone.left().encode());
            }
            origin.write(out);
        });
    }

    static Kept decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            Said said = (Said) RoomEvent.readAll(in).get(0);
            if (in.available() == 0) {
                return new Kept(said, "", false, null);
            }
            return new Kept(
                    said,
                    in.readUTF(),
                    in.readBoolean(),
                    in.readBoolean() ? new Tombstone(in.readLong(), in.readUTF(), decode(ByteFormat.bytes(in))) : null);
        });
    }

    /** What stands behind events that are not kept. */
    static void writeNothing(DataOutputStream out) throws IOException {
        out.writeUTF("");
        out.writeBoolean(false);
        out.writeBoolean(false);
    }

    /** Passes over what stands behind the event. */
    static void skip(DataInputStream in) throws IOException {
        in.skipBytes(in.readUnsignedShort());
        in.readBoolean();
        if (in.readBoolean()) {
            in.readLong();
            in.readUTF();
            ByteFormat.bytes(in);
        }
    }
}

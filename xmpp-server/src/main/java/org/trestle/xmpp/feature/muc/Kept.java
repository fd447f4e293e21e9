package org.trestle.xmpp.feature.muc;

import java.util.List;
import org.trestle.xmpp.feature.muc.RoomEvent.Said;

/**
 * A row of a room's history: one event, and behind it what only readers of the history need. Rows may end after the event, and nodes
 * that know nothing else stop reading there.
 *
 * @param sender who he really is; empty when the room has said it, or the row does not tell
 * @param open whether everybody saw that at the time
 */
record Kept(Said said, String sender, boolean open) {
    byte[] encode() {
        return RoomEvent.FORMAT.write(out -> {
            RoomEvent.writeAll(List.of(said), out);
            out.writeUTF(sender);
            out.writeBoolean(open);
        });
    }

    static Kept decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            Said said = (Said) RoomEvent.readAll(in).get(0);
            if (in.available() == 0) {
                return new Kept(said, "", false);
            }
            return new Kept(said, in.readUTF(), in.readBoolean());
        });
    }
}

package org.trestle.feature.muc.model;

import java.util.List;

/**
 * The contents of the replicated row that carries a room's events to all nodes. The encoding has four parts: the
 * events, the additional fields of a {@link HistoryEntry}, the {@link RoomEventSourceStanza} (which stanza caused the events),
 * and the archive ID of a message. Trailing parts may be missing, and a node ignores the parts that its release does
 * not know.
 */
public record ReplicatedRoomEventBatch(List<RoomEvent> events, RoomEventSourceStanza origin, String archiveId) {

    public ReplicatedRoomEventBatch(List<RoomEvent> events, RoomEventSourceStanza origin) {
        this(events, origin, "");
    }

    public byte[] encode() {
        return RoomEvent.FORMAT.write(out -> {
            RoomEvent.writeAll(events, out);
            HistoryEntry.writeEmptyFields(out);
            origin.write(out);
            if (!archiveId.isEmpty()) {
                out.writeUTF(archiveId);
            }
        });
    }

    public static ReplicatedRoomEventBatch decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            List<RoomEvent> events = RoomEvent.readAll(in);
            if (in.available() > 0) {
                HistoryEntry.skip(in);
            }
            RoomEventSourceStanza origin =
                    in.available() > 0 ? RoomEventSourceStanza.read(in) : RoomEventSourceStanza.NONE;
            return new ReplicatedRoomEventBatch(events, origin, in.available() > 0 ? in.readUTF() : "");
        });
    }
}

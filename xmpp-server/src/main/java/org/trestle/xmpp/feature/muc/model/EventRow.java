package org.trestle.xmpp.feature.muc.model;

import java.util.List;

/**
 * The contents of the replicated row that carries a room's events to all nodes. The encoding has four parts: the
 * events, the additional fields of a {@link HistoryEntry}, the {@link EventOrigin} (which stanza caused the events),
 * and the archive ID of a message. Trailing parts may be missing, and a node ignores the parts that its release does
 * not know.
 */
public record EventRow(List<RoomEvent> events, EventOrigin origin, String archiveId) {

    public EventRow(List<RoomEvent> events, EventOrigin origin) {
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

    public static EventRow decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            List<RoomEvent> events = RoomEvent.readAll(in);
            if (in.available() > 0) {
                HistoryEntry.skip(in);
            }
            EventOrigin origin = in.available() > 0 ? EventOrigin.read(in) : EventOrigin.NONE;
            return new EventRow(events, origin, in.available() > 0 ? in.readUTF() : "");
        });
    }
}

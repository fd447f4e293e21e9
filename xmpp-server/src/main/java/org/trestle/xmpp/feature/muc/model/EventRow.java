package org.trestle.xmpp.feature.muc.model;

import java.util.List;

/**
 * The contents of an event row. A row has three parts and may end after any of them: the events, the fields that
 * {@link HistoryEntry} adds, and the origin. A node reads as many parts as its release knows.
 */
public record EventRow(List<RoomEvent> events, EventOrigin origin) {
    public byte[] encode() {
        return RoomEvent.FORMAT.write(out -> {
            RoomEvent.writeAll(events, out);
            HistoryEntry.writeEmptyFields(out);
            origin.write(out);
        });
    }

    public static EventRow decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            List<RoomEvent> events = RoomEvent.readAll(in);
            if (in.available() > 0) {
                HistoryEntry.skip(in);
            }
            return new EventRow(events, in.available() > 0 ? EventOrigin.read(in) : EventOrigin.NONE);
        });
    }
}

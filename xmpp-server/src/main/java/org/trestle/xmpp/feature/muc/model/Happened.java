package org.trestle.xmpp.feature.muc.model;

import java.util.List;

/**
 * The contents of an event row. A row has three parts and may end after any of them: the events, the fields that
 * {@link Kept} adds, and the origin. A node reads as many parts as its release knows.
 */
public record Happened(List<RoomEvent> events, Origin origin) {
    public byte[] encode() {
        return RoomEvent.FORMAT.write(out -> {
            RoomEvent.writeAll(events, out);
            Kept.writeNothing(out);
            origin.write(out);
        });
    }

    public static Happened decode(byte[] row) {
        return RoomEvent.FORMAT.read(row, in -> {
            List<RoomEvent> events = RoomEvent.readAll(in);
            if (in.available() > 0) {
                Kept.skip(in);
            }
            return new Happened(events, in.available() > 0 ? Origin.read(in) : Origin.NONE);
        });
    }
}

package org.trestle.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;

/**
 * Identifies the stanza that caused a set of room events.
 *
 * @param session the sender's session if the stanza was a presence with an ID; otherwise empty
 * @param id the ID of that presence
 * @param number the sequence number of the stanza among the stanzas of its session; 0 if there is none
 */
public record RoomEventSourceStanza(String session, String id, int number) {
    public static final RoomEventSourceStanza NONE = new RoomEventSourceStanza("", "", 0);

    /**
     * The maximum length of a presence ID that the room echoes to its sender. A presence with a longer ID is processed
     * without its ID instead of being refused, so that the occupant can still leave the room.
     */
    private static final int MAX_ID_CHARS = 1024;

    public static RoomEventSourceStanza of(Stanza presence, String session, int number) {
        String id = presence.id();
        return id == null || id.length() > MAX_ID_CHARS || presence.isError()
                ? new RoomEventSourceStanza("", "", number)
                : new RoomEventSourceStanza(session, id, number);
    }

    /**
     * Returns the stanza to deliver to the occupant {@code to}. If the stanza is the occupant's own presence, it gets
     * the ID with which the occupant sent it. Any other stanza is returned unchanged.
     */
    public @Nullable Stanza reflected(@Nullable Stanza stanza, Occupant to) {
        return stanza instanceof Presence own && to.session().equals(session)
                ? new Presence(own.type(), own.to(), own.from(), id, null, own.content())
                : stanza;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeInt(number);
        out.writeBoolean(!session.isEmpty());
        if (!session.isEmpty()) {
            out.writeUTF(session);
            out.writeUTF(id);
        }
    }

    static RoomEventSourceStanza read(DataInputStream in) throws IOException {
        int number = in.readInt();
        return in.readBoolean()
                ? new RoomEventSourceStanza(in.readUTF(), in.readUTF(), number)
                : new RoomEventSourceStanza("", "", number);
    }
}

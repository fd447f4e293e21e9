package org.trestle.xmpp.feature.muc;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/**
 * The stanza that has caused the events of a row.
 *
 * @param session that has sent a presence with an id; else empty
 * @param id of that presence
 * @param number of a message among the stanzas of its session; 0 for none
 */
record Origin(String session, String id, int number) {
    static final Origin NONE = new Origin("", "", 0);

    /** A longer one is not reflected: it must keep nobody from leaving. */
    private static final int LONGEST_ID = 1024;

    static Origin of(Stanza presence, String session) {
        String id = presence.id();
        return id == null || id.length() > LONGEST_ID || presence.isError() ? NONE : new Origin(session, id, 0);
    }

    /** The presence as he gets it: with the id that he has given it, if it is his. */
    @Nullable
    Stanza reflected(@Nullable Stanza stanza, Occupant to) {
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

    static Origin read(DataInputStream in) throws IOException {
        int number = in.readInt();
        return in.readBoolean() ? new Origin(in.readUTF(), in.readUTF(), number) : new Origin("", "", number);
    }
}

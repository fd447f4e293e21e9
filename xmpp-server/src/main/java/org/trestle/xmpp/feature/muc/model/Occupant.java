package org.trestle.xmpp.feature.muc.model;

import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.jid.Jid;

/**
 * One session in a room.
 *
 * @param first whether this is the primary session. An account can join with several sessions under one nickname; other
 *     occupants see only the presence of the primary one.
 * @param jid the real JID
 * @param session the ID of the client session or component connection
 * @param presence the content of the last presence, without the elements that the room adds
 * @param version the version of the occupant's row
 */
public record Occupant(String nick, boolean first, Jid jid, String session, Role role, byte[] presence, long version) {
    private static final ByteFormat FORMAT = new ByteFormat(1);
    /**
     * Separates the nickname from the session ID in the key of a secondary session. No nickname contains this
     * character.
     */
    private static final char ALSO = '\n';

    /**
     * Returns the suffix of the row's key. Each nickname has exactly one primary session, whose suffix is the nickname
     * itself.
     */
    public String place() {
        return first ? nick : nick + ALSO + session;
    }

    public Occupant first(boolean now) {
        return new Occupant(nick, now, jid, session, role, presence, version);
    }

    public Occupant with(Role other) {
        return new Occupant(nick, first, jid, session, other, presence, version);
    }

    public Occupant with(byte[] other) {
        return new Occupant(nick, first, jid, session, role, other, version);
    }

    public Occupant called(String other) {
        return new Occupant(other, true, jid, session, role, presence, version);
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(jid.toString());
            out.writeUTF(session);
            out.writeUTF(role.word());
            out.writeInt(presence.length);
            out.write(presence);
        });
    }

    public static Occupant decode(String place, Row row) {
        int also = place.indexOf(ALSO);
        String nick = also < 0 ? place : place.substring(0, also);
        return FORMAT.read(row.value(), in -> {
            Jid jid = Jid.of(in.readUTF());
            String session = in.readUTF();
            Role role = Role.of(in.readUTF());
            byte[] presence = in.readNBytes(in.readInt());
            return new Occupant(
                    nick, also < 0, jid, session, role == null ? Role.VISITOR : role, presence, row.version());
        });
    }
}

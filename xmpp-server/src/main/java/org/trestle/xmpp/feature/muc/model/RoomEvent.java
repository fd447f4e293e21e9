package org.trestle.xmpp.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.xml.Element;

/** An event that is delivered to the occupants of a room in log order. */
public sealed interface RoomEvent {

    /**
     * A groupchat message.
     *
     * @param nick the sender's nickname; empty if the room itself sends the message
     * @param session the sender's session; the message is delivered only if that session still holds the nickname
     * @param occupant the sender's occupant ID (XEP-0421)
     * @param at the time of receipt, in milliseconds since the epoch
     */
    record Said(String nick, String session, String occupant, String id, String lang, byte[] content, long at)
            implements RoomEvent {
        /** Returns whether the occupant is the sender, still has the same nickname, and has voice. */
        public boolean mayBeSaidBy(@Nullable Occupant who) {
            return who != null
                    && who.session().equals(session)
                    && who.nick().equals(nick)
                    && who.role() != Role.VISITOR;
        }
    }

    /**
     * Returns a notification that is sent in an occupant's name as a side effect of its action. It is not stored in the
     * history.
     */
    static Said said(Room room, Occupant who, Element content) {
        byte[] bytes = Payload.of(content).bytes();
        return new Said(who.nick(), who.session(), room.idOf(who.jid()), "", "", bytes, 0);
    }

    /** An occupant has joined, or has rejoined to receive the room's state again. */
    record Came(String session, List<Integer> codes, HistoryRequest history) implements RoomEvent {}

    /** An occupant's presence, role or affiliation has changed. */
    record Changed(String nick, List<Integer> codes, Reason reason) implements RoomEvent {}

    /**
     * An occupant has left or given up a nickname.
     *
     * @param who the occupant before it left
     * @param still whether another session keeps the nickname; if so, only the departing session is notified
     * @param renamed the new nickname, or empty
     * @param more additional XML for the unavailable presence, such as a {@code destroy} element, or empty
     */
    record Went(
            Occupant who,
            boolean still,
            Affiliation affiliation,
            List<Integer> codes,
            Reason reason,
            String renamed,
            byte[] content,
            String more)
            implements RoomEvent {}

    /** The room's configuration has changed (XEP-0045 10.2.1). */
    record Reconfigured(List<Integer> codes) implements RoomEvent {}

    /** The nickname of the occupant who performed an action, and the reason. Each is empty if it was not given. */
    record Reason(String actor, String text) {
        public static final Reason NONE = new Reason("", "");
    }

    ByteFormat FORMAT = new ByteFormat(1);

    static void writeAll(List<RoomEvent> events, DataOutputStream out) throws IOException {
        out.writeInt(events.size());
        for (RoomEvent event : events) {
            write(event, out);
        }
    }

    static List<RoomEvent> readAll(DataInputStream in) throws IOException {
        List<RoomEvent> events = new ArrayList<>();
        for (int count = in.readInt(); count > 0; count--) {
            events.add(read(in));
        }
        return events;
    }

    private static void write(RoomEvent event, DataOutputStream out) throws IOException {
        if (event instanceof Said said) {
            out.writeByte(0);
            out.writeUTF(said.nick);
            out.writeUTF(said.session);
            out.writeUTF(said.occupant);
            out.writeUTF(said.id);
            out.writeUTF(said.lang);
            out.writeLong(said.at);
            bytes(out, said.content);
        } else if (event instanceof Came came) {
            out.writeByte(1);
            out.writeUTF(came.session);
            codes(out, came.codes);
            came.history.write(out);
        } else if (event instanceof Changed changed) {
            out.writeByte(2);
            out.writeUTF(changed.nick);
            codes(out, changed.codes);
            reason(out, changed.reason);
        } else if (event instanceof Went went) {
            out.writeByte(3);
            out.writeUTF(went.who.place());
            // Only a kick needs the last presence, in which the listeners look up the display name.
            bytes(out, (went.codes.contains(307) ? went.who : went.who.with(new byte[0])).encode());
            out.writeBoolean(went.still);
            out.writeUTF(went.affiliation.word());
            codes(out, went.codes);
            reason(out, went.reason);
            out.writeUTF(went.renamed);
            bytes(out, went.content);
            out.writeUTF(went.more);
        } else if (event instanceof Reconfigured told) {
            out.writeByte(4);
            codes(out, told.codes);
        }
    }

    private static RoomEvent read(DataInputStream in) throws IOException {
        int kind = in.readByte();
        return switch (kind) {
            case 0 -> {
                String nick = in.readUTF();
                String session = in.readUTF();
                String occupant = in.readUTF();
                String id = in.readUTF();
                String lang = in.readUTF();
                long at = in.readLong();
                yield new Said(nick, session, occupant, id, lang, bytes(in), at);
            }
            case 1 -> new Came(in.readUTF(), codes(in), HistoryRequest.read(in));
            case 2 -> new Changed(in.readUTF(), codes(in), reason(in));
            case 3 -> {
                String place = in.readUTF();
                Occupant who = Occupant.decode(place, new Row("", "", bytes(in), 0));
                boolean still = in.readBoolean();
                @Nullable Affiliation affiliation = Affiliation.of(in.readUTF());
                yield new Went(
                        who,
                        still,
                        affiliation == null ? Affiliation.NONE : affiliation,
                        codes(in),
                        reason(in),
                        in.readUTF(),
                        bytes(in),
                        in.readUTF());
            }
            case 4 -> new Reconfigured(codes(in));
            default -> throw new IOException("unknown room event type " + kind);
        };
    }

    private static void bytes(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    private static byte[] bytes(DataInputStream in) throws IOException {
        return in.readNBytes(in.readInt());
    }

    private static void codes(DataOutputStream out, List<Integer> codes) throws IOException {
        out.writeByte(codes.size());
        for (int code : codes) {
            out.writeShort(code);
        }
    }

    private static List<Integer> codes(DataInputStream in) throws IOException {
        List<Integer> codes = new ArrayList<>();
        for (int count = in.readByte(); count > 0; count--) {
            codes.add((int) in.readShort());
        }
        return codes;
    }

    private static void reason(DataOutputStream out, Reason reason) throws IOException {
        out.writeUTF(reason.actor);
        out.writeUTF(reason.text);
    }

    private static Reason reason(DataInputStream in) throws IOException {
        return new Reason(in.readUTF(), in.readUTF());
    }
}

package org.trestle.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;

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
    record GroupMessage(String nick, String session, String occupant, String id, String lang, byte[] content, long at)
            implements RoomEvent {
        /** Returns whether the occupant is the sender, still has the same nickname, and has voice. */
        public boolean mayBeSentBy(@Nullable Occupant who) {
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
    static GroupMessage notification(Room room, Occupant who, Element content) {
        byte[] bytes = Payload.of(content).bytes();
        return new GroupMessage(who.nick(), who.session(), room.occupantId(who), "", "", bytes, 0);
    }

    /** An occupant has joined, or has rejoined to receive the room's state again. */
    record Joined(String session, List<Integer> codes, HistoryRequest history) implements RoomEvent {}

    /** An occupant's presence, role or affiliation has changed. */
    record PresenceChanged(String nick, List<Integer> codes, Reason reason) implements RoomEvent {}

    /**
     * An occupant has left or given up a nickname.
     *
     * @param who the occupant before it left
     * @param nicknameRetained whether another session keeps the nickname; if so, only the departing session is notified
     * @param newNick the new nickname, or empty
     * @param extraXml additional XML for the unavailable presence, such as a {@code destroy} element, or empty
     */
    record Left(
            Occupant who,
            boolean nicknameRetained,
            Affiliation affiliation,
            List<Integer> codes,
            Reason reason,
            String newNick,
            byte[] content,
            String extraXml)
            implements RoomEvent {}

    /** The room's configuration has changed (XEP-0045 10.2.1). */
    record Reconfigured(List<Integer> codes) implements RoomEvent {}

    /** The nickname of the occupant who performed an action, and the reason. Each is empty if it was not given. */
    record Reason(String actor, String text) {
        public static final Reason NONE = new Reason("", "");
    }

    VersionedEncoding FORMAT = new VersionedEncoding(1);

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
        switch (event) {
            case GroupMessage(var nick, var session, var occupant, var id, var lang, var content, var at) -> {
                out.writeByte(0);
                out.writeUTF(nick);
                out.writeUTF(session);
                out.writeUTF(occupant);
                out.writeUTF(id);
                out.writeUTF(lang);
                out.writeLong(at);
                VersionedEncoding.bytes(out, content);
            }
            case Joined(var session, var codes, var history) -> {
                out.writeByte(1);
                out.writeUTF(session);
                codes(out, codes);
                history.write(out);
            }
            case PresenceChanged(var nick, var codes, var reason) -> {
                out.writeByte(2);
                out.writeUTF(nick);
                codes(out, codes);
                reason(out, reason);
            }
            case Left(
                    var who,
                    var nicknameRetained,
                    var affiliation,
                    var codes,
                    var reason,
                    var newNick,
                    var content,
                    var extraXml) -> {
                out.writeByte(3);
                out.writeUTF(who.keySuffix());
                // Listeners need the occupant's presence only for a kick (status code 307), to read the display name.
                VersionedEncoding.bytes(out, (codes.contains(307) ? who : who.with(new byte[0])).encode());
                out.writeBoolean(nicknameRetained);
                out.writeUTF(affiliation.value());
                codes(out, codes);
                reason(out, reason);
                out.writeUTF(newNick);
                VersionedEncoding.bytes(out, content);
                out.writeUTF(extraXml);
            }
            case Reconfigured(var codes) -> {
                out.writeByte(4);
                codes(out, codes);
            }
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
                yield new GroupMessage(nick, session, occupant, id, lang, VersionedEncoding.bytes(in), at);
            }
            case 1 -> new Joined(in.readUTF(), codes(in), HistoryRequest.read(in));
            case 2 -> new PresenceChanged(in.readUTF(), codes(in), reason(in));
            case 3 -> {
                String place = in.readUTF();
                Occupant who = Occupant.decode(place, new Row("", "", VersionedEncoding.bytes(in), 0));
                boolean nicknameRetained = in.readBoolean();
                @Nullable Affiliation affiliation = Affiliation.of(in.readUTF());
                yield new Left(
                        who,
                        nicknameRetained,
                        affiliation == null ? Affiliation.NONE : affiliation,
                        codes(in),
                        reason(in),
                        in.readUTF(),
                        VersionedEncoding.bytes(in),
                        in.readUTF());
            }
            case 4 -> new Reconfigured(codes(in));
            default -> throw new IOException("unknown room event type " + kind);
        };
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

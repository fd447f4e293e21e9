package org.trestle.feature.jitsi;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Terminates a participant's Jingle session (XEP-0166) with an earlier focus when a new focus offers one. The new focus does
 * not know that session, and a client would keep its frozen tracks beside the new ones, and report its connection as
 * interrupted. Terminating it no earlier keeps the media flowing during the failover.
 */
final class JingleSessionTracker implements RoomRules {
    /** The last offer to each participant. The key is the occupant JID, and the value is the focus's session ID, a line break and the Jingle session ID. */
    private static final String TABLE = Rooms.TABLE_PREFIX + "jingle";

    /** Jicofo's session IDs have 13 characters. */
    private static final int MAX_SID_CHARS = 256;

    private static final int MAX_DELETIONS_PER_OFFER = 16;

    private final Cluster cluster;
    private final Rooms rooms;
    private final FocusFailover failover;
    private final BackgroundTaskHealth health;

    JingleSessionTracker(FeatureServices services, Rooms rooms, FocusFailover failover) {
        this.failover = failover;
        this.cluster = services.cluster();
        this.rooms = rooms;
        this.health = new BackgroundTaskHealth("jitsi-session-tracking", services.registry());
    }

    @Override
    public List<Stanza> beforeRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
        String sid = JitsiProtocolConstants.offeredSession(sender, request);
        if (sid == null || sid.length() > MAX_SID_CHARS) {
            return List.of();
        }
        String key = room + "/" + receiver.nick();
        Row row = cluster.tables().get(TABLE, key);
        record(room, key, sender.session() + "\n" + sid);
        if (row == null) {
            return List.of();
        }
        String[] earlier = new String(row.value(), StandardCharsets.UTF_8).split("\n", 2);
        return earlier[0].equals(sender.session())
                ? List.of()
                : List.of(terminate(room.withResource(sender.nick()), receiver.jid(), earlier[1]));
    }

    /**
     * Confirms the termination of a session whose focus has ended. A client sends it when it has lost its video bridge too,
     * and would reload its page after any error. The next focus offers a new session in any case.
     */
    @Override
    public boolean confirmsRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
        Row row = receiver.nick().equals(JitsiProtocolConstants.FOCUS_NICK)
                ? cluster.tables().get(TABLE, room + "/" + sender.nick())
                : null;
        if (row == null) {
            return false;
        }
        String[] offer = new String(row.value(), StandardCharsets.UTF_8).split("\n", 2);
        boolean hasEnded = !offer[0].equals(receiver.session()) || failover.awaitsSuccessor(receiver);
        Element jingle = hasEnded ? request.child("jingle", JitsiProtocolConstants.JINGLE) : null;
        return jingle != null
                && "session-terminate".equals(jingle.attribute("action"))
                && offer[1].equals(jingle.attribute("sid"));
    }

    /** Stores an offer without delaying it, and deletes the rows of the participants who have left. */
    private void record(BareJid room, String key, String offer) {
        String prefix = room + "/";
        Change.Builder change = Change.of().put(TABLE, key, offer.getBytes(StandardCharsets.UTF_8));
        change.require(new Precondition.Exists(Room.TABLE, room.toString()));
        cluster.tables().rows(TABLE, prefix).stream()
                .map(Row::key)
                .filter(each -> !each.equals(key) && rooms.occupantNamed(room, each.substring(prefix.length())) == null)
                .limit(MAX_DELETIONS_PER_OFFER)
                .forEach(each -> change.delete(TABLE, each));
        health.watch(rooms.commit(change.build()));
    }

    /** Builds the request that Jicofo itself sends when it moves a participant to another bridge. It ignores the reply. */
    private static Iq terminate(Jid focus, Jid participant, String sid) {
        Element jingle = Element.of("jingle", JitsiProtocolConstants.JINGLE)
                .attribute("action", "session-terminate")
                .attribute("sid", sid)
                .child(Element.of("reason", JitsiProtocolConstants.JINGLE)
                        .child(Element.of("success", JitsiProtocolConstants.JINGLE)
                                .build())
                        .child("text", "moving")
                        .build())
                .build();
        return Iq.of(Iq.Type.SET, focus, participant, "terminate:" + sid, jingle);
    }
}

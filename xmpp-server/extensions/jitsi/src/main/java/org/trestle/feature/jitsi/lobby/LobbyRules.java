package org.trestle.feature.jitsi.lobby;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * The rules of lobby rooms. The meeting's moderators also moderate the lobby, and exchange messages with
 * the waiting users. A waiting user receives nobody's presence.
 */
record LobbyRules(LobbyService lobby) implements RoomRules {

    @Override
    public @Nullable StanzaError checkCreation(BareJid room, Jid creator) {
        BareJid meeting = lobby.meeting(room);
        Rooms rooms = lobby.meetings().rooms();
        return meeting != null
                        && (rooms.isMembersOnly(meeting)
                                || (rooms.exists(meeting) && lobby.hostWait().isWaiting(meeting)))
                ? null
                : JitsiProtocolConstants.CREATION_RESTRICTED;
    }

    @Override
    public Affiliation affiliation(BareJid room, Jid user) {
        BareJid meeting = lobby.meeting(room);
        return meeting == null ? Affiliation.NONE : lobby.meetings().rooms().affiliation(meeting, user);
    }

    @Override
    public boolean sees(BareJid room, Jid receiver, Jid other) {
        return affiliation(room, receiver) == Affiliation.OWNER || affiliation(room, other) == Affiliation.OWNER;
    }

    @Override
    public boolean seesPresence(BareJid room, Jid receiver, Jid other) {
        return affiliation(room, receiver) == Affiliation.OWNER;
    }

    /**
     * A client would show a moderator who is in another room of the meeting as knocking. Every departure is still sent, because
     * the occupant may have become a moderator while it was waiting.
     */
    @Override
    public boolean seesAvailablePresence(BareJid room, Jid receiver, Jid other) {
        return seesPresence(room, receiver, other) && affiliation(room, other) != Affiliation.OWNER;
    }

    @Override
    public @Nullable StanzaError checkRequest(BareJid room, Occupant user, Iq request) {
        return StanzaError.of(Condition.FORBIDDEN, "a lobby forwards only messages");
    }
}

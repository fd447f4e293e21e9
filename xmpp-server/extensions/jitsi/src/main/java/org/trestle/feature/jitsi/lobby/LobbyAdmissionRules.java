package org.trestle.feature.jitsi.lobby;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.breakout.BreakoutService;
import org.trestle.feature.jitsi.metadata.RoomMetadataService;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * The lobby's rules for the meeting room: they enable and disable the lobby, redirect joining users to it, and announce
 * admissions.
 */
record LobbyAdmissionRules(LobbyService lobby, RoomMetadataService metadata, BreakoutService breakout)
        implements RoomRules {

    @Override
    public List<Element> onMembersOnlyChanged(Change.Builder change, BareJid room, boolean membersOnly) {
        BareJid waiting = lobby.of(room);
        if (waiting == null) {
            return List.of();
        }
        metadata.change(change, room, now -> now.put("lobbyEnabled", membersOnly));
        if (!membersOnly) {
            lobby.meetings().rooms().destroy(change, waiting, "Lobby room closed.", room);
        }
        return List.of(JsonMessage.of(json -> {
            json.writeStringProperty("type", "lobby-notify");
            json.writeStringProperty("event", "LOBBY-ENABLED");
            json.writeBooleanProperty("value", membersOnly);
        }));
    }

    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        return lobby.hostWait().refusal(room, user);
    }

    @Override
    public Map<String, String> fields(BareJid room) {
        BareJid meeting = breakout.main(room);
        BareJid waiting = meeting == null ? null : lobby.of(meeting);
        return waiting != null && hasLobby(room) ? Map.of("muc#roominfo_lobbyroom", waiting.toString()) : Map.of();
    }

    /**
     * Returns whether the meeting to which this room belongs has a lobby. A breakout room reports the lobby of its main
     * room, because moderators can also admit users while they are in a breakout room.
     */
    @Override
    public boolean hasLobby(BareJid room) {
        BareJid meeting = breakout.main(room);
        return meeting != null && lobby.meetings().rooms().isMembersOnly(meeting);
    }

    /**
     * Redirects a non-member to the lobby. A user without a display name is asked for one first, so that moderators can
     * see who is waiting.
     */
    @Override
    public StanzaError refusal(BareJid room, Presence newcomer, StanzaError error) {
        BareJid waiting = lobby.of(room);
        if (waiting == null || error.condition() != Condition.REGISTRATION_REQUIRED || error.application() != null) {
            return error;
        }
        Element name = newcomer.child("nick", JitsiProtocolConstants.NICK);
        return name == null || name.text().isBlank()
                ? new StanzaError(
                        StanzaError.Type.MODIFY,
                        Condition.NOT_ACCEPTABLE,
                        "a display name is required",
                        Element.of("displayname-required", JitsiProtocolConstants.NAMESPACE)
                                .attribute("lobby", "true")
                                .build())
                : new StanzaError(
                        error.type(),
                        error.condition(),
                        "wait in the lobby until a moderator admits you",
                        LobbyService.address(waiting));
    }

    @Override
    public List<Element> onInvited(BareJid room, Jid invitee) {
        BareJid waiting = lobby.of(room);
        return waiting == null
                ? List.of()
                : lobby.meetings().rooms().occupants(waiting).stream()
                        .filter(each -> each.jid().equals(invitee))
                        .map(each -> LobbyService.decision("LOBBY-ACCESS-GRANTED", waiting, each))
                        .toList();
    }
}

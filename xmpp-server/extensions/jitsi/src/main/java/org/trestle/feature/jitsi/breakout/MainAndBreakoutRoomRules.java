package org.trestle.feature.jitsi.breakout;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * The rules that apply to a meeting and its breakout rooms together. A nickname must be unique across all of these
 * rooms, because a client keeps its nickname when it moves between them. The main room is not destroyed while any
 * breakout room has an occupant. That includes the focus, which leaves the rooms in any order and expects an answer from each.
 */
record MainAndBreakoutRoomRules(BreakoutService breakout) implements RoomRules {
    /** Matches the nickname that clients derive from an anonymous user name: its first eight hexadecimal digits. */
    private static final Pattern ANONYMOUS_NICK = Pattern.compile("[0-9a-f]{8}");

    @Override
    public boolean keepsEmptyRoom(BareJid room) {
        return room.equals(breakout.main(room))
                && breakout.roomList(room).names().keySet().stream()
                        .anyMatch(each -> breakout.meetings().rooms().hasOccupant(each, occupant -> true));
    }

    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        BareJid main = breakout.main(room);
        if (main == null || nick.equals(JitsiProtocolConstants.FOCUS_NICK)) {
            return null;
        }
        if (belongsToAnotherUser(nick, user.local())) {
            return StanzaError.of(Condition.CONFLICT, "this nickname belongs to another user");
        }
        boolean inUse = breakout.roomList(main).with(main).stream()
                .filter(each -> !each.equals(room))
                .map(each -> breakout.meetings().rooms().occupantNamed(each, nick))
                .anyMatch(each -> each != null && !each.jid().bare().equals(user.bare()));
        return inUse || breakout.switches().isReservedForAnother(main, nick, user)
                ? StanzaError.of(Condition.CONFLICT, "this nickname is already in use in this meeting")
                : null;
    }

    /**
     * Returns whether an anonymous user is trying to take the nickname of another anonymous user. Jitsi clients use the
     * first eight hexadecimal digits of their anonymous user name as their nickname, so a nickname of that form must be
     * a prefix of {@code local}. This test does not look at the occupants, so it also protects a user who is briefly in
     * no room while moving to a breakout room.
     */
    private static boolean belongsToAnotherUser(String nick, @Nullable String local) {
        return local != null
                && AnonymousUsernames.matchesFormat(local)
                && ANONYMOUS_NICK.matcher(nick).matches()
                && !local.startsWith(nick);
    }
}

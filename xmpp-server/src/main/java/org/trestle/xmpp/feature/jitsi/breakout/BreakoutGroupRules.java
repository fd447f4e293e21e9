package org.trestle.xmpp.feature.jitsi.breakout;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousNames;
import org.trestle.xmpp.feature.jitsi.Jitsi;
import org.trestle.xmpp.feature.jitsi.JitsiInstallation;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * The rules that span a meeting and its breakout rooms. A nickname is unique across all of them, because clients keep
 * it when they move. The main room is kept while any breakout room has participants, even if the focus has briefly
 * left.
 */
record BreakoutGroupRules(BreakoutService breakout) implements RoomRules {
    /** Matches the nickname that clients derive from an anonymous user name: its first eight hexadecimal digits. */
    private static final Pattern ANONYMOUS_NICK = Pattern.compile("[0-9a-f]{8}");

    @Override
    public boolean keepsEmptyRoom(BareJid room) {
        JitsiInstallation installation = breakout.meetings().installation(room);
        return installation != null
                && room.equals(breakout.main(room))
                && breakout.roomList(room).names().keySet().stream()
                        .flatMap(each -> breakout.meetings().rooms().occupants(each).stream())
                        .anyMatch(user -> !installation.isServiceAccount(user.jid()));
    }

    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        BareJid main = breakout.main(room);
        if (main == null || nick.equals(Jitsi.FOCUS_NICK)) {
            return null;
        }
        if (belongsToAnotherUser(nick, user.local())) {
            return StanzaError.of(Condition.CONFLICT, "this nickname belongs to another user");
        }
        boolean inUse = breakout.roomList(main).with(main).stream()
                .filter(each -> !each.equals(room))
                .flatMap(each -> breakout.meetings().rooms().occupants(each).stream())
                .anyMatch(each -> each.nick().equals(nick) && !each.jid().bare().equals(user.bare()));
        return inUse ? StanzaError.of(Condition.CONFLICT, "this nickname is already in use in this meeting") : null;
    }

    /**
     * Returns whether the nickname has the form that clients derive from an anonymous user name, but does not match the
     * anonymous name {@code local}. Unlike a check against the occupants, this also protects the nickname of a user who
     * is briefly in no room while moving to a breakout room.
     */
    private static boolean belongsToAnotherUser(String nick, @Nullable String local) {
        return local != null
                && AnonymousNames.matchesFormat(local)
                && ANONYMOUS_NICK.matcher(nick).matches()
                && !local.startsWith(nick);
    }
}

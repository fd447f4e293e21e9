package org.trestle.xmpp.feature.jitsi.breakout;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousNames;
import org.trestle.xmpp.feature.jitsi.Jitsi;
import org.trestle.xmpp.feature.jitsi.Setup;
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
record FamilyRules(Breakout breakout) implements RoomRules {
    /** Clients derive their nickname from this prefix of an anonymous user name. */
    private static final Pattern BEGINNING = Pattern.compile("[0-9a-f]{8}");

    @Override
    public boolean isAwaited(BareJid room) {
        Setup setup = breakout.meetings().setup(room);
        return setup != null
                && room.equals(breakout.main(room))
                && breakout.family(room).names().keySet().stream()
                        .flatMap(each -> breakout.meetings().rooms().in(each).stream())
                        .anyMatch(who -> !setup.isHelper(who.jid()));
    }

    @Override
    public @Nullable StanzaError naming(BareJid room, String nick, Jid who) {
        BareJid main = breakout.main(room);
        if (main == null || nick.equals(Jitsi.FOCUS_NICK)) {
            return null;
        }
        if (isOfSomebodyElse(nick, who.local())) {
            return StanzaError.of(Condition.CONFLICT, "this nickname belongs to another user");
        }
        boolean taken = breakout.family(main).with(main).stream()
                .filter(each -> !each.equals(room))
                .flatMap(each -> breakout.meetings().rooms().in(each).stream())
                .anyMatch(each -> each.nick().equals(nick) && !each.jid().bare().equals(who.bare()));
        return taken ? StanzaError.of(Condition.CONFLICT, "this nickname is already in use in this meeting") : null;
    }

    /** This check also protects a user who is moving to a breakout room and is briefly in no room. */
    private static boolean isOfSomebodyElse(String nick, @Nullable String local) {
        return local != null
                && AnonymousNames.isLike(local)
                && BEGINNING.matcher(nick).matches()
                && !local.startsWith(nick);
    }
}

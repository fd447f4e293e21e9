package org.trestle.feature.jitsi.breakout;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * The rules of breakout rooms. A breakout room can be created only if a moderator has added it to the meeting's list of
 * breakout rooms. Each user has the same affiliation as in the main room.
 */
record BreakoutRules(BreakoutService breakout) implements RoomRules {

    @Override
    public @Nullable StanzaError checkCreation(BareJid room, Jid creator) {
        BareJid main = breakout.main(room);
        return main != null && breakout.roomList(main).names().containsKey(room)
                ? null
                : StanzaError.of(Condition.NOT_ALLOWED, "this breakout room does not belong to any meeting");
    }

    /** Admits only the participants of the meeting, so that its lobby, its password and a kick also apply here. */
    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        BareJid main = breakout.main(room);
        JitsiInstallation installation = breakout.meetings().installation(room);
        if (main == null || installation == null || installation.isServiceAccount(user)) {
            return null;
        }
        if (breakout.meetings().rooms().isMembersOnly(main)
                && !affiliation(room, user).atLeast(Affiliation.MEMBER)) {
            return StanzaError.of(Condition.NOT_ALLOWED, "a moderator must admit you to the meeting first");
        }
        return isParticipant(main, user)
                ? null
                : StanzaError.of(Condition.NOT_ALLOWED, "join the main room of the meeting first");
    }

    private boolean isParticipant(BareJid main, Jid user) {
        return breakout.switches().isSwitching(main, user)
                || breakout.roomList(main).with(main).stream()
                        .flatMap(each -> breakout.meetings().rooms().occupants(each).stream())
                        .anyMatch(each -> each.jid().equals(user));
    }

    @Override
    public @Nullable String subject(BareJid room) {
        BareJid main = breakout.main(room);
        return main == null ? null : breakout.roomList(main).names().get(room);
    }

    @Override
    public Affiliation affiliation(BareJid room, Jid user) {
        BareJid main = breakout.main(room);
        return main == null ? Affiliation.NONE : breakout.meetings().rooms().affiliation(main, user);
    }

    @Override
    public Map<String, String> fields(BareJid room) {
        BareJid main = breakout.main(room);
        return main == null
                ? Map.of()
                : Map.of("muc#roominfo_isbreakout", "true", "muc#roominfo_breakout_main_room", main.toString());
    }

    @Override
    public List<String> features() {
        return List.of("http://jitsi.org/protocol/breakout_rooms#rename");
    }
}

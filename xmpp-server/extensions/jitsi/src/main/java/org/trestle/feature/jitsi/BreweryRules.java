package org.trestle.feature.jitsi;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * The rules of brewery rooms, the Jitsi rooms in which video bridges and other service accounts report their status
 * every few seconds. Only the focus (Jicofo) receives these reports.
 */
record BreweryRules(JitsiInstallation installation) implements RoomRules {

    @Override
    public boolean areMeetings() {
        return true;
    }

    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        return installation.isAdministrator(user)
                ? null
                : StanzaError.of(
                        Condition.FORBIDDEN,
                        "only accounts of " + installation.serviceAccountDomain() + " may join this room");
    }

    @Override
    public boolean isServiceAccount(Jid user) {
        return installation.isServiceAccount(user);
    }

    @Override
    public Affiliation affiliation(BareJid room, Jid user) {
        return installation.isAdministrator(user) ? Affiliation.OWNER : Affiliation.NONE;
    }

    @Override
    public boolean sees(BareJid room, Jid receiver, Jid other) {
        return installation.isFocus(receiver) || installation.isFocus(other);
    }
}

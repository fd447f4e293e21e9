package org.trestle.xmpp.feature.jitsi;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.feature.jitsi.token.TokenAccess;
import org.trestle.xmpp.feature.muc.Rooms;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Blocks unauthorized senders from all addresses of a Jitsi Meet installation that requires tokens: its rooms, its
 * services, its focus and its service accounts. The room rules apply the same check to joins.
 */
record InstallationGuard(JitsiInstallations installations, List<JitsiService> services, Rooms rooms, TokenAccess access)
        implements RouteHooks.Filter {
    private static final RouteHooks.Refusal REFUSAL = new RouteHooks.Refusal(TokenAccess.TOKEN_REQUIRED);

    @Override
    public RouteHooks.@Nullable Refusal filter(Stanza stanza, @Nullable StanzaSource source) {
        Jid to = stanza.to();
        Jid from = stanza.from();
        if (!(source instanceof ClientSession session) || to == null || from == null) {
            return null;
        }
        JitsiInstallation installation = installationOf(to);
        // If the from address is not the session's own, a room or the focus alias is forwarding the stanza, which has
        // then already been checked.
        if (installation == null
                || !from.bare().equals(session.address().bare())
                || (stanza instanceof Presence && !installation.isServiceAccount(to))) {
            return null;
        }
        return installation.isServiceAccount(from)
                        || access.admits(installation.domain(), session)
                        || isInCall(installation, session, to)
                ? null
                : REFUSAL;
    }

    private @Nullable JitsiInstallation installationOf(Jid to) {
        String domain = to.domain();
        for (JitsiInstallation installation : installations.all()) {
            // This cheap check rules out most stanzas, because every address of an installation is below its domain.
            if (domain.length() > installation.domain().length()
                    && domain.endsWith(installation.domain())
                    && owns(installation, to)) {
                return installation;
            }
        }
        return null;
    }

    private boolean owns(JitsiInstallation installation, Jid to) {
        String domain = to.domain();
        return installation.equals(installations.ofMeetings(domain))
                || domain.equals(installation.breweries())
                || domain.equals(installation.alias())
                || installation.isServiceAccount(to)
                || services.stream().anyMatch(service -> domain.equals(installation.service(service.label())));
    }

    /**
     * Returns whether the session is an occupant of the addressed room or, if {@code to} is not a room, of any room of
     * the installation. This lets a call continue that was in progress when the operator enabled tokens, without giving
     * its participants access to other rooms.
     */
    private boolean isInCall(JitsiInstallation installation, ClientSession session, Jid to) {
        if (to.bare() instanceof BareJid room && !installation.isServiceAccount(to)) {
            return rooms.occupant(room, session.id()) != null;
        }
        return rooms.roomsOf(session.id()).stream().anyMatch(joined -> owns(installation, joined));
    }
}

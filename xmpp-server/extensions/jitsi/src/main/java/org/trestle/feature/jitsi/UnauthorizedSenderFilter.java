package org.trestle.feature.jitsi;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.token.TokenAccessPolicy;
import org.trestle.feature.muc.Rooms;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.UserSession;

/**
 * Refuses stanzas from unauthorized senders to a Jitsi Meet installation that requires tokens. It covers all addresses
 * of the installation: its rooms, its services, its focus and its service accounts. Room joins are checked separately,
 * by the room rules.
 */
record UnauthorizedSenderFilter(
        JitsiInstallations installations, List<JitsiService> services, Rooms rooms, TokenAccessPolicy access)
        implements RouteHooks.Filter {
    private static final RouteHooks.Refusal REFUSAL = new RouteHooks.Refusal(TokenAccessPolicy.TOKEN_REQUIRED, true);

    @Override
    public RouteHooks.@Nullable Refusal filter(Stanza stanza, @Nullable StanzaSource source) {
        Jid to = stanza.to();
        Jid from = stanza.from();
        if (!(source instanceof UserSession session) || to == null || from == null) {
            return null;
        }
        JitsiInstallation installation = installationOf(to);
        // Do not filter a stanza whose "from" address differs from the session's account. Such a stanza is being
        // forwarded by a room or by the focus.<domain> proxy, and was already checked when the client sent it.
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
            // Compare the domain suffix first. Every address of an installation is in a subdomain of the installation's
            // domain, so this cheap test rules out most stanzas.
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
     * Returns whether the session is already in a call of the installation. If {@code to} is a room, the session must
     * be an occupant of that room; otherwise any room of the installation suffices. Participants who joined before the
     * operator enabled tokens can thus continue their call, but cannot reach other rooms.
     */
    private boolean isInCall(JitsiInstallation installation, UserSession session, Jid to) {
        if (to.bare() instanceof BareJid room && !installation.isServiceAccount(to)) {
            return rooms.occupant(room, session.id()) != null;
        }
        return rooms.roomsOf(session.id()).stream().anyMatch(joined -> owns(installation, joined));
    }
}

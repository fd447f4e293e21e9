package org.trestle.feature.jitsi;

import java.util.List;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.feature.muc.Rooms;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.ReachPolicy;

/**
 * Opens to the anonymous visitors of an installation its meetings, its services, its focus and the relays. The rooms of the
 * video bridges and the real JIDs of other participants stay closed. Thread-safe.
 */
record VisitorReach(
        JitsiInstallations installations, List<JitsiService> services, Rooms rooms, ClusterSessionDirectory directory)
        implements ReachPolicy.Rule {

    @Override
    public boolean opens(ReachPolicy.Attempt attempt) {
        if (attempt.type() != PrincipalClass.ANONYMOUS) {
            return false;
        }
        for (JitsiInstallation installation : installations.all()) {
            if (installation.hasParticipants(attempt.from().domain()) && opens(installation, attempt)) {
                return true;
            }
        }
        return false;
    }

    private boolean opens(JitsiInstallation installation, ReachPolicy.Attempt attempt) {
        Jid to = attempt.to();
        if (attempt.forwarded()) {
            // A moderator admits a participant who waits in the lobby with an invitation to the participant's real JID.
            return directory.bindings(to.bare().toString()).stream()
                    .flatMap(binding -> rooms.roomsOf(binding.session()).stream())
                    .anyMatch(room -> isService(installation, room.domain()));
        }
        if (!attempt.request().isEmpty()) {
            // The visitors of the guest domain send these requests to the installation's own domain.
            return installation.hasParticipants(to.domain())
                    && (attempt.isBasicRequest() || attempt.request().equals(ReachPolicy.RELAY_NAMESPACE));
        }
        return isService(installation, to.domain()) || installation.isFocus(to);
    }

    private boolean isService(JitsiInstallation installation, String domain) {
        return installation.equals(installations.ofMeetings(domain))
                || domain.equals(installation.alias())
                || services.stream().anyMatch(service -> domain.equals(installation.service(service.label())));
    }
}

package org.trestle.feature.roster;

import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;

/** Tracks which version of its roster a client has. All methods run on the session's event loop. */
final class RosterVersions {
    private RosterVersions() {}

    /** Returns whether the client has requested its roster, which makes it an interested resource (RFC 6121 2.2). */
    static boolean isInterested(ClientSession session) {
        return session.get(SessionAttribute.ROSTER_VERSION) >= 0;
    }

    /**
     * Records that the client has this roster version, or is being sent the roster pushes that lead to it. Returns
     * false if the client already had the version.
     */
    static boolean advance(ClientSession session, long version) {
        boolean isNewer = session.get(SessionAttribute.ROSTER_VERSION) < version;
        if (isNewer) {
            session.set(SessionAttribute.ROSTER_VERSION, version);
        }
        return isNewer;
    }
}

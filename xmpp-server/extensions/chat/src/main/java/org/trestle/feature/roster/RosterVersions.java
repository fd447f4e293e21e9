package org.trestle.feature.roster;

import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.UserSession;

/** Tracks which version of its roster a client has. All methods run on the session's event loop. */
final class RosterVersions {
    /** Stands for shared contacts that match no version, so that the client gets the whole roster at its next login. */
    static final String UNKNOWN_SHARED = "-0";

    /** The {@link SharedContacts#version} that the client has. */
    private static final SessionAttribute<String> SHARED =
            SessionAttribute.of("roster-shared", "", text -> text, text -> text);

    private RosterVersions() {}

    static String shared(UserSession session) {
        return session.get(SHARED);
    }

    static void setShared(UserSession session, String version) {
        session.set(SHARED, version);
    }

    /** Returns the roster version (RFC 6121 2.6) of what the client has been sent. */
    static String ofClient(UserSession session) {
        return session.get(SessionAttribute.ROSTER_VERSION) + shared(session);
    }

    /** Returns whether the client has requested its roster, which makes it an interested resource (RFC 6121 2.2). */
    static boolean isInterested(UserSession session) {
        return session.get(SessionAttribute.ROSTER_VERSION) >= 0;
    }

    /**
     * Records that the client has this roster version, or is being sent the roster pushes that lead to it. Returns
     * false if the client already had the version.
     */
    static boolean advance(UserSession session, long version) {
        boolean isNewer = session.get(SessionAttribute.ROSTER_VERSION) < version;
        if (isNewer) {
            session.set(SessionAttribute.ROSTER_VERSION, version);
        }
        return isNewer;
    }
}

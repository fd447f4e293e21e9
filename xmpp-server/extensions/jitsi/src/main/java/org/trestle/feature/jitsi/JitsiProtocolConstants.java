package org.trestle.feature.jitsi;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/** Protocol constants of Jitsi Meet that several services use. */
public final class JitsiProtocolConstants {
    /** The namespace of {@code json-message} and of the Jitsi-specific error elements. */
    public static final String NAMESPACE = "http://jitsi.org/jitmeet";

    /** The namespace of conference requests. */
    public static final String FOCUS = "http://jitsi.org/protocol/focus";

    /** The nickname of the focus. No other user may have it. */
    public static final String FOCUS_NICK = "focus";

    /**
     * The error for a client that may not create a room. Jitsi clients match its exact text, and then repeat their
     * conference request to the focus.
     */
    public static final StanzaError CREATION_RESTRICTED =
            StanzaError.of(StanzaError.Condition.NOT_ALLOWED, "Room creation is restricted");

    /** The namespace of the element that carries a participant's display name (XEP-0172). */
    public static final String NICK = "http://jabber.org/protocol/nick";

    /** The namespace of media sessions (XEP-0166). */
    static final String JINGLE = "urn:xmpp:jingle:1";

    private JitsiProtocolConstants() {}

    /** Returns the Jingle session ID if the request is the focus's offer of a media session, and otherwise null. */
    public static @Nullable String offeredSession(Occupant sender, Iq request) {
        Element jingle = sender.nick().equals(FOCUS_NICK) ? request.child("jingle", JINGLE) : null;
        return jingle != null && "session-initiate".equals(jingle.attribute("action")) ? jingle.attribute("sid") : null;
    }

    /** Returns an occupant's display name, or an empty string if its presence has none. */
    public static String displayName(Occupant occupant) {
        Element displayName = Payload.of(occupant.presence()).child("nick", NICK);
        return displayName == null ? "" : displayName.text();
    }
}

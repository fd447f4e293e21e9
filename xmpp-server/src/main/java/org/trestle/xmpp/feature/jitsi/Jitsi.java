package org.trestle.xmpp.feature.jitsi;

import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.xml.Element;

/** The words of Jitsi Meet that several services use. */
public final class Jitsi {
    /** Of {@code json-message}, and of what its clients read in errors. */
    public static final String NAMESPACE = "http://jitsi.org/jitmeet";

    /** Of the request for a conference. */
    public static final String FOCUS = "http://jitsi.org/protocol/focus";

    /** The nick of the focus; nobody else has it. */
    public static final String FOCUS_NICK = "focus";

    /** Clients look for exactly these words, and ask the focus for the room again. */
    public static final StanzaError NOT_YET =
            StanzaError.of(StanzaError.Condition.NOT_ALLOWED, "Room creation is restricted");

    /** Where people say what they are called (XEP-0172). */
    public static final String NICK = "http://jabber.org/protocol/nick";

    private Jitsi() {}

    /** What somebody in a room is called; empty when he does not say. */
    public static String name(Occupant who) {
        Element name = Payload.of(who.presence()).child("nick", NICK);
        return name == null ? "" : name.text();
    }
}

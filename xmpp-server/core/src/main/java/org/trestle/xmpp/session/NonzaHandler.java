package org.trestle.xmpp.session;

import org.trestle.protocol.xml.Element;

/** Handles the top-level elements other than stanzas that a client sends after resource binding. */
@FunctionalInterface
public interface NonzaHandler {

    /**
     * Handles an element on the session's event loop. Returns false if the element is unknown, which ends the stream.
     */
    boolean handle(UserSession session, Element element);
}

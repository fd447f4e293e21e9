package org.trestle.deploy.simulation.workload;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/** The telephone gateway of one instance. Its calls are Jingle sessions (XEP-0166) in its memory, which nobody joins. */
final class PhoneServiceModel {
    static final String PREFIX = "line";
    static final String JINGLE = "urn:xmpp:jingle:1";
    static final String INITIATE = "session-initiate";
    static final String TERMINATE = "session-terminate";

    private final Set<String> sessions = new HashSet<>();
    private final Consumer<Stanza> output;
    private int requests;

    PhoneServiceModel(Consumer<Stanza> output) {
        this.output = output;
    }

    static Element jingle(String action, String session) {
        return Element.of("jingle", JINGLE)
                .attribute("action", action)
                .attribute("sid", session)
                .build();
    }

    boolean has(String session) {
        return sessions.contains(session);
    }

    void crash() {
        sessions.clear();
    }

    void send(Jid line, Jid user, String action, String session) {
        apply(action, session);
        output.accept(Iq.of(Iq.Type.SET, line, user, "jingle." + ++requests, jingle(action, session)));
    }

    void handle(Stanza stanza) {
        if (stanza instanceof Iq iq && iq.isRequest()) {
            Element request = iq.child("jingle", JINGLE);
            output.accept(
                    apply(request.attribute("action"), request.attribute("sid"))
                            ? iq.result()
                            : StanzaError.of(StanzaError.Condition.ITEM_NOT_FOUND)
                                    .error(iq));
        }
    }

    /** Returns whether the action is valid in the session's state. */
    private boolean apply(String action, String session) {
        return switch (action) {
            case INITIATE -> sessions.add(session);
            case TERMINATE -> sessions.remove(session);
            default -> has(session);
        };
    }
}

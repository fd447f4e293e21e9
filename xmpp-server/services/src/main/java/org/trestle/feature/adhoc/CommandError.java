package org.trestle.feature.adhoc;

import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.AdHocStep;

/** The errors of XEP-0050 4.4 that have an application-specific condition. */
enum CommandError {
    MALFORMED_ACTION(Condition.BAD_REQUEST, "malformed-action", "there is no such action"),
    BAD_ACTION(Condition.BAD_REQUEST, "bad-action", "this action cannot be taken now"),
    BAD_PAYLOAD(Condition.BAD_REQUEST, "bad-payload", "a form of type submit is required"),
    BAD_SESSIONID(Condition.BAD_REQUEST, "bad-sessionid", "there is no such session of this command"),
    SESSION_EXPIRED(
            Condition.NOT_ALLOWED, "session-expired", "this command session has expired; start the command again");

    private final Condition condition;
    private final String application;
    private final String text;

    CommandError(Condition condition, String application, String text) {
        this.condition = condition;
        this.application = application;
        this.text = text;
    }

    StanzaError error() {
        return new StanzaError(
                condition == Condition.BAD_REQUEST ? StanzaError.Type.MODIFY : StanzaError.Type.CANCEL,
                condition,
                text,
                Element.of(application, AdHocStep.COMMANDS).build());
    }
}

package org.trestle.xmpp.feature.offline;

import org.trestle.xmpp.stanza.ChatStates;
import org.trestle.xmpp.stanza.Message;

/** Decides which messages are stored (XEP-0160 3). Chat states alone are not. */
final class OfflineRules {

    /** What to do with a message that no resource can receive. */
    enum Verdict {
        KEEP,
        /** Drop it silently. */
        FORGET,
        /** Return an error, because the sender has forbidden storage or the message is too large. */
        REFUSE
    }

    private static final String HINTS = "urn:xmpp:hints";

    private OfflineRules() {}

    static Verdict of(Message message) {
        if (ChatStates.hasNoOtherContent(message.children())) {
            return Verdict.FORGET;
        }
        boolean unwanted = message.child("no-store", HINTS) != null;
        return unwanted || message.payload().length > OfflineLimits.MAX_PAYLOAD_BYTES ? Verdict.REFUSE : Verdict.KEEP;
    }
}

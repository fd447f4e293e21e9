package org.trestle.feature.offline;

import org.trestle.protocol.stanza.ChatStates;
import org.trestle.protocol.stanza.Message;

/** Decides which messages are stored offline (XEP-0160 3). A message that contains only a chat state is not stored. */
final class OfflineRules {

    /** What to do with a message that no resource can receive. */
    enum Verdict {
        KEEP,
        /** Drop the message without returning an error. */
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

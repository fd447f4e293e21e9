package org.trestle.xmpp.custody;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;

/** The two ends between which stanzas keep their order. */
record SenderAndComponent(Jid sender, @Nullable String component) {
    static SenderAndComponent of(Jid sender, Stanza stanza) {
        Jid to = stanza.to();
        return new SenderAndComponent(sender, to == null ? null : to.domain());
    }

    static SenderAndComponent of(OwedStanza owed) {
        return of(owed.sender().address(), owed.stanza());
    }
}

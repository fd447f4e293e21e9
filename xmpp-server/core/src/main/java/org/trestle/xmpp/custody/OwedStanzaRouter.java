package org.trestle.xmpp.custody;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.route.bus.Envelope;

/** Puts the stanzas that this node takes over into its queues. The route package implements it. Called on an event loop. */
public interface OwedStanzaRouter {
    /** @param session null if the recipient is a component */
    void route(Envelope owed, @Nullable BufferedRecipient session);

    /** Repeats the error for a stanza that another node has given up on. */
    void refuse(Envelope owed);
}

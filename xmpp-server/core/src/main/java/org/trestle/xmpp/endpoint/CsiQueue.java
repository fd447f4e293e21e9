package org.trestle.xmpp.endpoint;

import java.util.List;
import org.trestle.protocol.stanza.Stanza;

/**
 * A bounded queue that defers stanzas while the client is inactive (XEP-0352). Confined to the session's event loop.
 */
public interface CsiQueue {

    /**
     * Returns true if the stanza was queued or discarded as unimportant. Returns false if it must be sent now, after
     * the queued stanzas.
     */
    boolean defer(Stanza stanza);

    /** Returns the heap that the queue holds, in bytes. */
    long footprint();

    /** Returns the queued stanzas in order. */
    List<Stanza> stanzas();

    /** Removes and returns the queued stanzas in order. */
    List<Stanza> drain();
}

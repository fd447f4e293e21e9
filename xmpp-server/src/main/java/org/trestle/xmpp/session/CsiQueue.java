package org.trestle.xmpp.session;

import java.util.List;
import org.trestle.xmpp.stanza.Stanza;

/** Where stanzas wait in front of a stream while nobody looks at its client (XEP-0352). On the session's loop; bounded. */
public interface CsiQueue {

    /** True when the stanza waits, or is not worth sending any more; false when it is to be sent, behind what has waited. */
    boolean keeps(Stanza stanza);

    /** Returns the heap that the queue holds, in bytes. */
    long footprint();

    /** Takes out what has waited, in order. */
    List<Stanza> drain();
}

package org.trestle.xmpp.endpoint.duplicate;

/** What a {@link DuplicateFilter} knows about a stanza that has just arrived. */
public enum Arrival {
    /** The stanza is new, and no later one of its sender is known to have arrived. */
    IN_ORDER,
    /** The stanza is new, but a later one of its sender has overtaken it, or it was sent to the recipient's predecessor. */
    LATE,
    DUPLICATE,
    /** The stanza is so old that the filter has forgotten whether it has arrived before. */
    UNKNOWN
}

package org.trestle.xmpp.federation.link;

import org.trestle.cluster.budget.Principal;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;

/**
 * Assigns the sequence numbers by which a link's owner detects duplicates. The owner drops a stanza whose number is far
 * below the highest one of the same sequence. Stanzas that can overtake each other on their way into the link's queue
 * must therefore belong to different sequences. Not thread-safe.
 */
final class StanzaSequence {
    private final String id = "node-" + StreamLevelXmlBuilder.newId().substring(0, 12);
    private int number;

    QueuedStanza next(Stanza stanza, Principal principal, long nowNanos) {
        return new QueuedStanza(stanza, principal, id, ++number, 0, nowNanos);
    }
}

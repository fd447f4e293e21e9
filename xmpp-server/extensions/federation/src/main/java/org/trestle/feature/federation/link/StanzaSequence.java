package org.trestle.feature.federation.link;

import java.util.HexFormat;
import java.util.random.RandomGenerator;
import org.trestle.base.budget.Principal;
import org.trestle.protocol.stanza.Stanza;

/**
 * Assigns the sequence numbers by which a link's owner detects duplicates. Stanzas that can overtake each other on their
 * way into the link's queue belong to different sequences, which tells {@link LatePresenceCorrector} that their order is uncertain.
 * Not thread-safe.
 */
final class StanzaSequence {
    private final String id;
    private int number;

    StanzaSequence(RandomGenerator random) {
        this.id = "node-" + HexFormat.of().toHexDigits(random.nextLong(), 12);
    }

    QueuedStanza next(Stanza stanza, Principal principal, long nowNanos) {
        return new QueuedStanza(stanza, principal, id, ++number, 0, nowNanos);
    }
}

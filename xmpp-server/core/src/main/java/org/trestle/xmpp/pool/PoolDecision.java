package org.trestle.xmpp.pool;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaError;

/** What a queue does with its oldest stanza for a pool. */
public sealed interface PoolDecision {
    /** The stanza waits for a change of the placement, the leases or the connections. */
    PoolDecision WAIT = new Wait(null);

    record Send(String session) implements PoolDecision {}

    /** @param progress if present, the queue decides again when it completes, and returns the stanza if it fails for good */
    record Wait(@Nullable CompletionStage<?> progress) implements PoolDecision {}

    /** @param error null if the stanza is discarded */
    record Refuse(@Nullable StanzaError error) implements PoolDecision {}

    /** The pool has no instance, so the stanza is treated like one for a component without a connection. */
    record NoInstance() implements PoolDecision {}
}

package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/**
 * The operations through which the router and the features keep stanzas from being lost, duplicated or reordered when
 * an {@link Endpoint} is resumed on another stream or node. The defaults describe an endpoint that cannot be resumed.
 */
public interface ResumptionHooks {
    /** Returns the endpoint's ID, which is unique in the cluster. Thread-safe. */
    String id();

    /** Returns whether another stream or node can resume this endpoint. */
    default boolean isResumable() {
        return false;
    }

    /**
     * Returns the sequence number of the inbound stanza being handled, for duplicate detection, or 0 if it has none.
     * Runs on the endpoint's event loop.
     */
    default int sequenceNumber() {
        return 0;
    }

    /**
     * Returns the ID of the sequence to which its {@linkplain #sequenceNumber sequence numbers} belong. Runs on the endpoint's
     * event loop.
     */
    default String sequenceId() {
        return id();
    }

    /**
     * Records a sender's sequence number and returns false if the stanza is a duplicate. Runs on the endpoint's event
     * loop.
     */
    default boolean isNew(String sender, int sequenceNumber) {
        return true;
    }

    /** Returns whether the stanza being handled may be one that another server resends after resuming its stream. */
    default boolean mayBeResending() {
        return false;
    }

    /**
     * Defers the acknowledgement of the inbound stanza being handled until {@code written} completes. A failure also
     * counts as completion, because the peer then receives an error. Runs on the endpoint's event loop.
     */
    default void deferAckUntil(CompletionStage<?> written) {}

    /**
     * Commits a change on behalf of the peer. Features use this instead of {@link Tables#commit}, also for retries, so that the change
     * cannot overtake what the peer sends after a failover. Thread-safe.
     */
    default CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        return tables.commit(change);
    }

    /**
     * Returns whether the peer sends its unfinished stanzas again after it resumes. Such a stanza is neither completed nor answered with an
     * error here. Thread-safe.
     */
    default boolean willResend() {
        return false;
    }
}

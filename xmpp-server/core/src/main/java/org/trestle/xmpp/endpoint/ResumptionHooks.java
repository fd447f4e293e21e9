package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/**
 * The operations through which the router and the features keep stanzas from being lost, duplicated or reordered when
 * a {@link ConnectedPeer} is resumed on another stream or node. The defaults describe an endpoint that cannot be resumed.
 */
public interface ResumptionHooks {
    /** Returns the endpoint's ID, which is unique in the cluster. Thread-safe. */
    String id();

    /** Returns whether another stream or node can resume this endpoint. */
    default boolean isResumable() {
        return false;
    }

    /** Returns whether the peer resends its unacknowledged stanzas if it continues on another node. */
    default boolean resendsUnacknowledged() {
        return isResumable();
    }

    /**
     * Returns the sequence number of the inbound stanza being handled, for duplicate detection, or 0 if it has none.
     * Runs on the endpoint's event loop.
     */
    int sequenceNumber();

    /**
     * Returns the ID that, together with a {@linkplain #sequenceNumber sequence number}, identifies an inbound stanza
     * of this endpoint for duplicate detection. Runs on the endpoint's event loop.
     */
    String sequenceId();

    /**
     * Returns whether the stanza being handled may be a duplicate, because its sender has just continued on a new
     * connection. An error for it must say that its outcome is unknown.
     */
    boolean mayBeResending();

    /**
     * Defers the acknowledgement of the inbound stanza being handled until {@code written} completes. A failure also
     * counts as completion, because the peer then receives an error. If the stanza is a change, the peer's later
     * stanzas wait for {@code written} too. Runs on the endpoint's event loop.
     */
    void deferAckUntil(CompletionStage<?> written);

    /** Like {@link #deferAckUntil}, for a stanza that already has its place in the order, so that later ones need not wait. */
    void deferOnlyAckUntil(CompletionStage<?> finished);

    /**
     * Commits a change that the peer has requested. Features must use this method instead of {@link Tables#commit},
     * also for retries. It fails once the session has failed over to another node, so a late change cannot be applied
     * after the peer's newer requests. It does not fail while the change may still take effect, so the peer can safely
     * be told to try again. Thread-safe.
     */
    CompletionStage<Tables.Outcome> commit(Tables tables, Change change);

    /**
     * Returns whether another node may continue the session. That node gets the unacknowledged stanzas again, from the
     * journal or from the peer. This node must then neither finish handling those stanzas nor answer them with an error.
     * Thread-safe.
     */
    default boolean willResend() {
        return false;
    }
}

package org.trestle.xmpp.policy;

import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.StateFullException;
import org.trestle.protocol.stanza.StanzaError;

/** Converts a failed commit into a stanza error for the sender. */
public final class CommitFailureStanzaErrors {
    private static final String FULL = "the server's storage is full; contact the administrator or try again later";

    private CommitFailureStanzaErrors() {}

    /**
     * Returns a {@code resource-constraint} error. Its text is {@code defaultText} unless the replicated state is full.
     */
    public static StanzaError error(@Nullable Throwable failed, String defaultText) {
        return StanzaError.of(StanzaError.Condition.RESOURCE_CONSTRAINT, isStateFull(failed) ? FULL : defaultText);
    }

    /**
     * Returns whether the commit failed because the replicated state is full, so that an immediate retry is pointless.
     */
    public static boolean isStateFull(@Nullable Throwable failed) {
        return failed != null && FailureCauses.cause(failed) instanceof StateFullException;
    }
}

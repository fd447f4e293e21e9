package org.trestle.xmpp.session;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.StateFullException;
import org.trestle.xmpp.stanza.StanzaError;

/** Converts a failed commit into a stanza error for the sender. */
public final class Unwritten {
    private static final String FULL = "the server's storage is full; contact the administrator or try again later";

    private Unwritten() {}

    /**
     * Returns a {@code resource-constraint} error. Its text is {@code otherwise} unless the replicated state is full.
     */
    public static StanzaError error(@Nullable Throwable failed, String otherwise) {
        return StanzaError.of(StanzaError.Condition.RESOURCE_CONSTRAINT, full(failed) ? FULL : otherwise);
    }

    /**
     * Returns whether the commit failed because the replicated state is full, so that an immediate retry is pointless.
     */
    public static boolean full(@Nullable Throwable failed) {
        return failed != null && Failures.cause(failed) instanceof StateFullException;
    }
}

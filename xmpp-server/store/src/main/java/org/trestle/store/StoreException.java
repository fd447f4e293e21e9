package org.trestle.store;

import org.jspecify.annotations.Nullable;
import org.trestle.base.error.CategorizedFailure;
import org.trestle.base.error.ErrorCategory;

/** A read or write that the store refuses or cannot complete. Its message can be shown to a client. */
public final class StoreException extends RuntimeException implements CategorizedFailure {
    private static final long serialVersionUID = 1L;

    /** The reasons why a read or write can fail. Each constant names the stanza error that a client should receive. */
    public enum Reason {
        /** An ID in a query is not in the archive: {@code item-not-found}. */
        NOT_FOUND,
        /** The write exceeds the quota of its owner or the maximum size of a write: {@code policy-violation}. */
        QUOTA,
        /** The store has reached its total limit, or the disks are full: {@code resource-constraint}. */
        FULL,
        /**
         * The store cannot answer now: it is busy or has failed, or this node's replica is incomplete and no other node
         * answers. Maps to a stanza error of type {@code wait}.
         */
        UNAVAILABLE
    }

    private final Reason reason;

    public StoreException(Reason reason, String message) {
        this(reason, message, null);
    }

    public StoreException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause, false, false);
        this.reason = reason;
    }

    /** Returns the failure of a query that names a record which the archive lacks. */
    public static StoreException unknownId() {
        return new StoreException(Reason.NOT_FOUND, "the archive has no record with this ID");
    }

    public Reason reason() {
        return reason;
    }

    @Override
    public ErrorCategory category() {
        return ErrorCategory.BUSY;
    }

    @Override
    public String operatorMessage() {
        return getMessage() + " (\"xmpp store status\" shows the store of each node)";
    }
}

package org.trestle.cluster.membership;

/** Signals a temporary failure; a retry may succeed. */
final class RetryLaterException extends Exception {
    private static final long serialVersionUID = 1L;

    RetryLaterException(String message) {
        super(message);
    }
}

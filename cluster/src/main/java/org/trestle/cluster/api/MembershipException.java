package org.trestle.cluster.api;

/** A membership command failed. The message says what happened, why, and which command to run next. */
public final class MembershipException extends Exception {
    private static final long serialVersionUID = 1L;

    public MembershipException(String message) {
        super(message);
    }
}

package org.trestle.base.error;

import org.jspecify.annotations.Nullable;

/** An exception that a command reports to the operator as a refusal, and not as an internal error. */
public interface CategorizedFailure {
    ErrorCategory category();

    /** Implemented by {@link Throwable}. */
    @Nullable
    String getMessage();

    /** Returns the message for an operator, which may add advice that would not help a client. */
    default String operatorMessage() {
        return String.valueOf(getMessage());
    }
}

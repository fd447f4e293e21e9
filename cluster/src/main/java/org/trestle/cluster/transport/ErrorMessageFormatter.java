package org.trestle.cluster.transport;

import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;

/** Formats failures for the peer or the operator. */
final class ErrorMessageFormatter {
    private static final int LONGEST = 1024;

    private ErrorMessageFormatter() {}

    /** Returns the message of a handler's failure. */
    static String stated(@Nullable Throwable failure) {
        return failure == null ? "no answer" : message(failure);
    }

    /** Returns the root cause message of a network or TLS failure. */
    static String root(Throwable failure) {
        Throwable inner = failure.getCause();
        return inner != null ? root(inner) : message(failure);
    }

    private static String message(Throwable failure) {
        String message = FailureCauses.describe(failure);
        return message.length() > LONGEST ? message.substring(0, LONGEST) : message;
    }
}

package org.trestle.base.error;

import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.net.UnknownHostException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Extracts the cause and the message from the failure of a future. */
public final class FailureCauses {
    private FailureCauses() {}

    /** Returns the failure without the wrapper exceptions that futures add. */
    public static Throwable cause(Throwable failure) {
        Throwable inner = failure.getCause();
        boolean wrapping = failure instanceof CompletionException || failure instanceof ExecutionException;
        return wrapping && inner != null ? cause(inner) : failure;
    }

    /** Returns a readable message for the underlying failure. */
    public static String describe(Throwable failure) {
        Throwable cause = cause(failure);
        String message = cause.getMessage();
        if (cause instanceof UnknownHostException) {
            // For a cached lookup failure, the exception message is only the host name.
            return "cannot resolve host " + String.valueOf(message).split(": ", 2)[0];
        }
        if (cause instanceof NoRouteToHostException) {
            // Netty's native transport gives it no message, and then prefixes the address with "null".
            return "no route to the host, or a firewall rejects the connection";
        }
        if (cause instanceof PortUnreachableException) {
            return "port unreachable";
        }
        return message == null ? cause.getClass().getSimpleName() : message;
    }
}

package org.trestle.cluster.transport;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.unix.Errors;
import java.net.ConnectException;

/** Determines whether a connect failed because the host is up but nothing listens on the port. */
final class ConnectionRefusalDetector {
    /**
     * Precedes the error number in epoll's exception messages: {@code finishConnect(..) failed with error(-111): …}.
     */
    private static final String NUMBER = " failed with error(";

    private ConnectionRefusalDetector() {}

    /**
     * Returns whether the failure is a refused connection. It uses the exception type and error number, because the
     * message text is localized. The JDK uses the same type for a refusal and for a kernel connect timeout, but netty's
     * own timeout always fires before the kernel's.
     */
    static boolean is(Throwable failure) {
        if (!(failure instanceof ConnectException) || failure instanceof ConnectTimeoutException) {
            return false;
        }
        String message = String.valueOf(failure.getMessage());
        return !message.contains(NUMBER) || message.contains(NUMBER + Errors.ERROR_ECONNREFUSED_NEGATIVE + ")");
    }
}

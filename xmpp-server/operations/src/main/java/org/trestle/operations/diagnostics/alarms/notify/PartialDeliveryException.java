package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a notification reached only some of its recipients. A retry must not send it to those recipients again.
 */
final class PartialDeliveryException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable NotificationChannel remainder;

    PartialDeliveryException(String message, @Nullable NotificationChannel remainder, Throwable cause) {
        super(message, cause);
        this.remainder = remainder;
    }

    /**
     * Returns a channel that sends only to the recipients that the server refused temporarily, for use in a retry.
     * Returns null if all refusals are permanent.
     */
    @Nullable
    NotificationChannel remainder() {
        return remainder;
    }
}

package org.trestle.node.diagnostics.alarms.notify;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Some recipients received a notification and others did not. A retry must not repeat it for the former. */
final class PartialDeliveryException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable NotificationChannel remainder;

    PartialDeliveryException(String message, @Nullable NotificationChannel remainder, Throwable cause) {
        super(message, cause);
        this.remainder = remainder;
    }

    /** Returns a channel to the recipients that were refused temporarily, or null if all refusals are permanent. */
    @Nullable
    NotificationChannel remainder() {
        return remainder;
    }
}

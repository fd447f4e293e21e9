package org.trestle.net.outbound;

import java.io.IOException;
import java.time.Duration;

/** A webhook's response does not confirm the delivery. The message is meant for the operator. */
public final class WebhookRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final Duration retryAfter;

    public WebhookRefusedException(String message, Duration retryAfter) {
        super(message);
        this.retryAfter = retryAfter;
    }

    /** Returns the pause that the response asks for, or zero. */
    Duration retryAfter() {
        return retryAfter;
    }
}

package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;

/** A channel through which notifications are delivered. */
interface NotificationChannel {
    /** Returns the name of the channel, for operators and the log. */
    String name();

    /**
     * Sends a notification and returns the server's response. It blocks for a few seconds at most.
     *
     * @throws IOException with a message for the operator, if the delivery fails
     */
    String send(AlarmNotification notice) throws IOException;
}

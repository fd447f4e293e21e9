package org.trestle.node.alarms.out;

import java.io.IOException;

/** A channel through which notifications are delivered. */
interface Way {
    /** Returns the name of the channel, for operators and the log. */
    String name();

    /**
     * Sends a notification and returns the server's response. It blocks for a few seconds at most.
     *
     * @throws IOException with a message for the operator, if the delivery fails
     */
    String send(Notice notice) throws IOException;
}

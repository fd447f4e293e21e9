package org.trestle.xmpp.component;

import java.time.Instant;

/**
 * The end of one connection of a component.
 *
 * @param cause one short line for the operator
 */
public record Disconnect(Instant at, String cause) {
    private static final int MAX_CAUSE_CHARS = 300;

    public Disconnect {
        // The peer chooses parts of the text.
        cause = cause.substring(0, Math.min(cause.length(), MAX_CAUSE_CHARS)).replaceAll("\\p{C}", "?");
    }
}

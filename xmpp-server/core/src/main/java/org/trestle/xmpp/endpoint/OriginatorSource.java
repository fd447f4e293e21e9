package org.trestle.xmpp.endpoint;

import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;

/** The source of a stanza that a service sends on a user's behalf. It names who pays, and cannot be paused. */
public record OriginatorSource(Principal principal) implements StanzaSource {
    @Override
    public Priority priority() {
        return principal.priority();
    }

    @Override
    public void pauseReading(Object holder) {}

    @Override
    public void resumeReading(Object holder) {}
}

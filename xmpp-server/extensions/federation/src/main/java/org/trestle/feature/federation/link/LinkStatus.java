package org.trestle.feature.federation.link;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.xmpp.endpoint.Backlog;

/**
 * The state of an outbound link on its owner.
 *
 * @param failure the step at which the last attempt to connect has failed, or null
 * @param backlog describes the stanzas that have waited long although the link is connected; empty if there are none
 */
public record LinkStatus(
        DomainPair pair,
        boolean connected,
        Backlog queued,
        @Nullable ConnectionStepResult failure,
        String backlog) {
    public int queuedStanzas() {
        return (int) queued.stanzas();
    }
}

package org.trestle.xmpp.federation.link;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.federation.connect.ConnectionStepResult;
import org.trestle.xmpp.federation.policy.DomainPair;

/**
 * The state of an outbound link on its owner.
 *
 * @param failure the step at which the last attempt to connect has failed, or null
 * @param backlog describes the stanzas that have waited long although the link is connected; empty if there are none
 */
public record LinkStatus(
        DomainPair pair,
        boolean connected,
        int queuedStanzas,
        long queuedBytes,
        @Nullable ConnectionStepResult failure,
        String backlog) {}

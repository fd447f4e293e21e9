package org.trestle.feature.roster;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.BareJid;

/** Checks the tokens with which subscription requests are approved in advance (XEP-0379). Thread-safe. */
@FunctionalInterface
public interface SubscriptionTokens {
    String NAMESPACE = "urn:xmpp:pars:0";

    /**
     * Returns the writes that use up a token of this account, or null if the token is not valid. The writes are committed
     * with the subscription, and must fail if the token has been used in the meantime.
     */
    @Nullable
    Change use(String token, BareJid inviter);
}

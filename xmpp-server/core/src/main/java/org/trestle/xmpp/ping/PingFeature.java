package org.trestle.xmpp.ping;

import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.stanza.Iq;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Answers pings to the server, and pings to an account from its own resources (XEP-0199 4.2 and 4.4). Pings from the
 * server to a silent peer (4.1) are not sent here, but by the peer's connection.
 */
public final class PingFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:ping";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0199", "XMPP Ping", "2.0.1");
    }

    @Override
    public void install(FeatureContext context) {
        for (IqHandlerScope scope : List.of(IqHandlerScope.SERVER, IqHandlerScope.ACCOUNT)) {
            context.iq(
                    Iq.Type.GET,
                    "ping",
                    NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                    IqRequest::answer);
            context.disco(NAMESPACE, scope);
        }
    }
}

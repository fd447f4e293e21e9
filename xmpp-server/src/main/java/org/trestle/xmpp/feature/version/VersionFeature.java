package org.trestle.xmpp.feature.version;

import org.trestle.cluster.budget.AccessRule;
import org.trestle.cluster.budget.RequestCost;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.xml.Element;

/** Implements XEP-0092. It reports the name and version, but never the operating system. */
public final class VersionFeature implements Feature {
    static final String NAMESPACE = "jabber:iq:version";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0092", "Software Version", "1.1");
    }

    @Override
    public void install(FeatureContext context) {
        Element answer = Element.of("query", NAMESPACE)
                .child("name", context.product().name())
                .child("version", context.product().version())
                .build();
        context.iq(
                Iq.Type.GET,
                "query",
                NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                request -> request.answer(answer));
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
    }
}

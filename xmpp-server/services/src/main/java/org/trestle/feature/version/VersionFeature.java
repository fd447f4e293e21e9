package org.trestle.feature.version;

import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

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

package org.trestle.feature.time;

import java.time.temporal.ChronoUnit;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

/** Implements XEP-0202. It reports this node's clock in UTC, and does not reveal the node's time zone. */
public final class TimeFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:time";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0202", "Entity Time", "2.0");
    }

    @Override
    public void install(FeatureContext context) {
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.iq(
                Iq.Type.GET,
                "time",
                NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                request -> request.answer(Element.of("time", NAMESPACE)
                        .child("tzo", "+00:00")
                        .child(
                                "utc",
                                context.services()
                                        .timers()
                                        .now()
                                        .truncatedTo(ChronoUnit.SECONDS)
                                        .toString())
                        .build()));
    }
}

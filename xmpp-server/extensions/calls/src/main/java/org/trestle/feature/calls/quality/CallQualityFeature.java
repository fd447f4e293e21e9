package org.trestle.feature.calls.quality;

import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.stanza.Iq;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

/** Accepts the reports in which the participants of a call describe their transport, packet loss and failures. */
public final class CallQualityFeature implements Feature {
    public static final String NAMESPACE = "urn:trestle:call-quality:0";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification(NAMESPACE, "Call quality reports (Trestle's join page)", "0");
    }

    /** The protocol is Trestle's own, so it has no entry in the list of supported standards. */
    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        context.iq(
                Iq.Type.SET,
                "report",
                NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                new QualityReportHandler(context.services()));
    }
}

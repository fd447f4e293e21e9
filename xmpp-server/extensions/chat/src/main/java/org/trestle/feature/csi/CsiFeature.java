package org.trestle.feature.csi;

import io.micrometer.core.instrument.Counter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.session.UserSession;

/**
 * Implements XEP-0352. Presence for an inactive client is queued until an important stanza must be sent, and only the
 * latest presence of each sender is kept, unless an earlier one reports an event in a room. Chat states for an inactive
 * client are dropped. A resumed stream starts as active (XEP-0352 5.2).
 */
public final class CsiFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:csi:0";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0352", "Client State Indication", "1.0.0");
    }

    @Override
    public void install(FeatureContext context) {
        Element feature = Element.of("csi", NAMESPACE).build();
        Counter saved = context.services().registry().counter("xmpp.csi.saved");
        context.advertise(FeatureContext.Stage.AFTER_LOGIN, () -> feature);
        Consumer<UserSession> deactivate = session -> {
            if (!session.hasCsiQueue()) {
                session.setCsiQueue(new InactiveClientQueue(session.address(), saved));
            }
        };
        HandlerPolicy policy = AccessRule.LOCAL.costing(RequestCost.MEMORY);
        context.nonza("inactive", NAMESPACE, policy, deactivate);
        context.inlineBind(NAMESPACE, (session, request) -> {
            if (request.child("inactive", NAMESPACE) != null) {
                deactivate.accept(session);
            }
            return CompletableFuture.completedFuture(List.of());
        });
        context.nonza("active", NAMESPACE, policy, session -> session.setCsiQueue(null));
    }
}

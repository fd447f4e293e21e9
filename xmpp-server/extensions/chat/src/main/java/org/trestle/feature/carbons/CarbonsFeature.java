package org.trestle.feature.carbons;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.session.UserSession;

/**
 * Implements XEP-0280. The session directory records which resources have enabled carbons, so the sender's node sends
 * each copy directly to its resource. A copy cannot be forged, because only the server sends messages from an account's
 * bare JID.
 */
public final class CarbonsFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:carbons:2";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0280", "Message Carbons", "1.0.1");
    }

    @Override
    public void install(FeatureContext context) {
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.iq(
                Iq.Type.SET,
                "enable",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                request -> setEnabled(context.services(), request, true));
        context.iq(
                Iq.Type.SET,
                "disable",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                request -> setEnabled(context.services(), request, false));
        context.inlineBind(
                NAMESPACE,
                (session, request) -> request.child("enable", NAMESPACE) == null
                        ? CompletableFuture.completedFuture(List.of())
                        : session.presenceState().setCarbons(true).thenApply(done -> List.of()));
        context.route()
                .carbons((message, direction) ->
                        CarbonRules.isEligible(message, direction) ? CarbonCopy.of(message, direction) : null);
    }

    /** Enables or disables carbons. Requesting the state that is already set is not an error. */
    private static void setEnabled(FeatureServices services, IqRequest request, boolean on) {
        UserSession session = session(services, request.iq().from());
        if (session == null) {
            request.refuse(StanzaError.of(StanzaError.Condition.NOT_ALLOWED));
            return;
        }
        session.presenceState().setCarbons(on).whenComplete((done, failed) -> {
            if (failed == null) {
                request.answer();
            } else {
                request.refuse(StanzaError.of(
                        StanzaError.Condition.RESOURCE_CONSTRAINT, "the cluster did not answer; try again"));
            }
        });
    }

    private static @Nullable UserSession session(FeatureServices services, @Nullable Jid jid) {
        if (!(jid instanceof FullJid full)) {
            return null;
        }
        Binding binding = services.cluster().directory().binding(full.bareJid().toString(), full.resource());
        return binding != null && services.endpoints().get(binding.session()) instanceof UserSession session
                ? session
                : null;
    }
}

package org.trestle.feature.last;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.route.RouteHooks;

/**
 * Implements XEP-0012: the uptime of this node, and the time since an account's last session ended. Only senders that
 * may see an account's presence can query the account. A permitted query to a full JID is delivered to that client,
 * which answers it.
 */
public final class LastActivityFeature implements Feature {
    static final String NAMESPACE = "jabber:iq:last";

    private static final RouteHooks.Refusal FORBIDDEN = new RouteHooks.Refusal(StanzaError.of(Condition.FORBIDDEN));

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0012", "Last Activity", "2.0");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        long startNanos = services.timers().nanos();
        LastActivityRecorder recorder = new LastActivityRecorder(services);
        ListenerRegistration subscription = services.cluster().directory().listen(recorder);
        context.untilClosed(() -> {
            subscription.close();
            recorder.close();
        });
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.disco(NAMESPACE, IqHandlerScope.ACCOUNT);
        context.iq(
                Iq.Type.GET,
                "query",
                NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                request -> answer(request, Duration.ofNanos(services.timers().nanos() - startNanos)));
        for (IqHandlerScope scope : List.of(IqHandlerScope.ACCOUNT, IqHandlerScope.SUBSCRIBER)) {
            context.iq(
                    Iq.Type.GET,
                    "query",
                    NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                    request -> account(services, recorder, request));
        }
        context.route().filter((stanza, source) -> isUnauthorized(context, stanza) ? FORBIDDEN : null);
        context.iq(
                Iq.Type.GET,
                "query",
                NAMESPACE,
                IqHandlerScope.STRANGER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                request -> request.refuse(StanzaError.of(Condition.FORBIDDEN)));
    }

    /**
     * Returns whether the stanza is a last activity query to a full JID from a sender that may not see that user's
     * presence. XEP-0012 4 forbids such queries.
     */
    private static boolean isUnauthorized(FeatureContext context, Stanza stanza) {
        if (!(stanza instanceof Iq iq) || iq.type() != Iq.Type.GET || !(iq.to() instanceof FullJid to)) {
            return false;
        }
        Jid from = iq.from();
        return from != null
                && NAMESPACE.equals(iq.content().firstNamespace())
                && context.services().domains().test(to.domain())
                && !from.bare().equals(to.bareJid())
                && !context.presence().get().isSubscriber(to.bareJid(), from);
    }

    private static void account(FeatureServices services, LastActivityRecorder recorder, IqRequest request) {
        Jid account = request.iq().to();
        String jid = account == null ? "" : account.toString();
        Instant logout = recorder.logout(jid);
        if (!services.cluster().directory().bindings(jid).isEmpty()) {
            answer(request, Duration.ZERO);
        } else if (logout != null) {
            answer(request, Duration.between(logout, services.timers().now()));
        } else {
            request.refuse(StanzaError.of(Condition.SERVICE_UNAVAILABLE, "no logout of this account is known"));
        }
    }

    private static void answer(IqRequest request, Duration since) {
        request.answer(Element.of("query", NAMESPACE)
                .attribute("seconds", Long.toString(Math.max(0, since.toSeconds())))
                .build());
    }
}

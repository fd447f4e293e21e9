package org.trestle.feature.roster;

import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

/**
 * Implements RFC 6121 2 to 4: versioned rosters, subscriptions with pre-approval, and presence broadcast to
 * subscribers.
 */
public final class RosterFeature implements Feature {
    static final String NAMESPACE = "jabber:iq:roster";

    private static final Element VERSIONING =
            Element.of("ver", "urn:xmpp:features:rosterver").build();
    private static final Element PRE_APPROVAL =
            Element.of("sub", "urn:xmpp:features:pre-approval").build();

    private volatile SubscriptionTokens tokens = (token, inviter) -> null;

    private volatile SharedGroups groups = SharedGroups.NONE;
    private volatile SharedGroups.Listener groupListener = (account, before, after) -> {};

    /**
     * Makes the members of these groups each other's contacts. It is called while the features are installed.
     *
     * @return the listener that the caller must notify of each change
     */
    public SharedGroups.Listener share(SharedGroups shared) {
        groups = shared;
        return groupListener;
    }

    /** Approves the subscription requests that carry one of these tokens. It is called while the features are installed. */
    public void acceptTokens(SubscriptionTokens accepted) {
        tokens = accepted;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("RFC 6121", "XMPP: Instant Messaging and Presence", "2011-03");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        RosterMeters meters = new RosterMeters(services.registry());
        RosterLimits limits = RosterLimits.DEFAULT;
        RosterStore rosters = new RosterStore(
                services.cluster().tables(),
                limits,
                meters,
                jid -> services.principalOf(jid).type().hasFreeIdentities(),
                account -> groups.of(account));
        RosterNotifier changes = new RosterNotifier(services, context.router(), rosters, meters);
        groupListener = changes::groupsChanged;
        context.untilClosed(changes.recent()::close);
        RosterRequestHandler requests =
                new RosterRequestHandler(services, context.router(), rosters, changes, limits, meters);
        context.iq(
                Iq.Type.GET,
                "query",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                requests::get);
        context.iq(
                Iq.Type.SET,
                "query",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.REGISTERED.costing(RequestCost.REPLICATED_WRITE),
                requests::set);
        GatewayRosterHandler others = new GatewayRosterHandler(services, context.router(), rosters, requests);
        for (IqHandlerScope scope : List.of(IqHandlerScope.SUBSCRIBER, IqHandlerScope.STRANGER)) {
            for (Iq.Type type : List.of(Iq.Type.GET, Iq.Type.SET)) {
                context.iq(
                        type,
                        "query",
                        NAMESPACE,
                        scope,
                        AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                        others::handle);
            }
        }
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.rosters(account -> RosterRequestHandler.listed(
                rosters.sharedOf(account).applyTo(rosters.of(account).roster()), null));
        context.advertise(FeatureContext.Stage.AFTER_LOGIN, () -> VERSIONING);
        context.advertise(FeatureContext.Stage.AFTER_LOGIN, () -> PRE_APPROVAL);
        SubscriptionRules rules = new SubscriptionRules(
                services,
                context.router(),
                rosters,
                limits,
                meters,
                changes,
                (token, inviter) -> tokens.use(token, inviter));
        context.presence(rules, AccessRule.AUTHENTICATED.costing(RequestCost.REPLICATED_WRITE), rules::inbound);
        DeletedRosterHandler ended = new DeletedRosterHandler(services, context.router(), rosters);
        context.untilClosed(services.cluster().tables().watch(RosterStore.TABLE, ended::changed));
        context.untilClosed(services.cluster().tables().watch(RosterStore.TABLE, changes::changed));
    }
}

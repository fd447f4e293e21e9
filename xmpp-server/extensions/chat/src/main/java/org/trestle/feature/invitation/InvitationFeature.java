package org.trestle.feature.invitation;

import java.util.List;
import org.trestle.admin.capability.NodeParts;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Change;
import org.trestle.feature.register.RegisterFeature;
import org.trestle.feature.roster.RosterFeature;
import org.trestle.feature.roster.SubscriptionTokens;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Implements the ad-hoc commands of XEP-0401, and the use of their tokens in subscriptions and registrations. */
final class InvitationFeature implements Feature {
    /** The stream feature of XEP-0445, and its earlier name, for which older versions of Conversations look. */
    private static final List<String> STREAM_FEATURES = List.of("urn:xmpp:ibr-token:0", "urn:xmpp:invite");

    private final RosterFeature rosters;
    private final RegisterFeature registration;
    private final NodeParts parts;

    InvitationFeature(RosterFeature rosters, RegisterFeature registration, NodeParts parts) {
        this.parts = parts;
        this.rosters = rosters;
        this.registration = registration;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0401", "Ad-hoc Account Invitation Generation", "0.6.0");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(
                info(),
                new ImplementedSpecification("XEP-0379", "Pre-Authenticated Roster Subscription", "0.3.3"),
                new ImplementedSpecification("XEP-0445", "Pre-Authenticated In-Band Registration", "0.2.0"));
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        InvitationStore store = new InvitationStore(services.cluster(), services.accounts(), services.timers()::now);
        InvitedRegistration invited = new InvitedRegistration(
                store, new InvitationRedeemer(services.cluster(), services.accounts(), store, services.timers()));
        registration.acceptTokens(invited);
        context.preAuthIq(
                "preauth",
                SubscriptionTokens.NAMESPACE,
                AccessRule.EVERYONE.costing(RequestCost.MEMORY),
                invited::preauthenticate);
        for (String namespace : STREAM_FEATURES) {
            Element feature = Element.of("register", namespace).build();
            context.advertise(FeatureContext.Stage.BEFORE_LOGIN, () -> invited.exist() ? feature : null);
        }
        rosters.acceptTokens((token, inviter) -> {
            InvitationStore.Stored stored = store.find(token);
            return stored != null
                            && inviter.toString().equals(stored.invitation().contact())
                    ? InvitationStore.consume(Change.of(), stored).build()
                    : null;
        });
        new InvitationAdHocCommands(context, store, parts).all().forEach(context::command);
    }
}

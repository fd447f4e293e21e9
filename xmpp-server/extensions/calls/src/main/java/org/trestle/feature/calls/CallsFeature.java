package org.trestle.feature.calls;

import java.security.SecureRandom;
import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.calls.live.GuestAdmissionStore;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.stanza.Iq;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

/**
 * Serves the requests of the call bridges that host spaces (permanent call addresses), issues the signed tickets
 * with which clients enter a call, and lets users manage their own spaces.
 */
public final class CallsFeature implements Feature {
    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification(
                CallProtocol.NAMESPACE, "Calls in spaces (Trestle's call bridge protocol)", "0");
    }

    /** The protocol is Trestle's own, so it has no entry in the list of supported standards. */
    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        SecureRandom random = new SecureRandom();
        context.groupGuests(new GuestAdmissionStore(services.cluster().tables())::spaceOf);
        context.reach().add(new GuestReach(services, random));
        CallBridgeRequestHandler hosts = new CallBridgeRequestHandler(services, random);
        context.iq(
                Iq.Type.SET,
                "host",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.COMPONENTS.costing(RequestCost.REPLICATED_WRITE),
                hosts::heartbeat);
        context.iq(
                Iq.Type.SET,
                "report",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.COMPONENTS.costing(RequestCost.REPLICATED_WRITE),
                hosts::report);
        context.iq(
                Iq.Type.SET,
                "moderate",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.COMPONENTS.costing(RequestCost.REPLICATED_WRITE),
                hosts::moderate);
        context.iq(
                Iq.Type.SET,
                "admit",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                new TicketRequestHandler(services, random));
        context.iq(
                Iq.Type.GET,
                "state",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.COMPONENTS.costing(RequestCost.MEMORY),
                hosts::state);
        context.untilClosed(hosts::close);
        OwnSpacesHandler own = new OwnSpacesHandler(services, random);
        context.iq(
                Iq.Type.GET,
                "spaces",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                own::list);
        context.iq(
                Iq.Type.SET,
                "space",
                CallProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                own::change);
        context.untilClosed(own::close);
    }
}

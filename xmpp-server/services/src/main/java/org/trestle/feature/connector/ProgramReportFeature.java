package org.trestle.feature.connector;

import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;

/** Records in a lease what its connector reports about the program. A peer without a lease changes nothing. */
public final class ProgramReportFeature implements Feature {
    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification(
                ConnectorProtocol.NAMESPACE + "#program", "Reports of Trestle's connector", "0");
    }

    /** The protocol is Trestle's own, so it has no entry in the list of supported standards. */
    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        context.iq(
                Iq.Type.SET,
                ProgramState.ELEMENT,
                ConnectorProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.REGISTERED.costing(RequestCost.REPLICATED_WRITE),
                request -> handle(request, services.delivery().leases()));
    }

    private static void handle(IqRequest request, ConnectorLeases leases) {
        ProgramState state = ProgramState.read(request.element());
        String link = request.element().attribute(ConnectorProtocol.LINK_ATTRIBUTE);
        if (state == null || link == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "a report needs a link and a known state"));
        } else {
            String pings = request.element().attribute(ConnectorProtocol.PINGS_ATTRIBUTE);
            boolean isStopping = request.element().attribute(ConnectorProtocol.STOPPING_ATTRIBUTE) != null;
            leases.report(String.valueOf(request.iq().from()), link, state, PingHabit.of(pings), isStopping)
                    .whenComplete((lease, failure) -> {
                        if (failure == null) {
                            request.answer();
                        } else {
                            request.refuse(
                                    CommitFailureStanzaErrors.error(failure, "the cluster did not answer; try again"));
                        }
                    });
        }
    }
}

package org.trestle.xmpp.endpoint;

import java.util.function.Supplier;
import org.trestle.xmpp.endpoint.batch.CommitBatcher;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.lease.ConnectorLeases;

/**
 * The parts through which the router and the features reach recipients other than by a direct write.
 *
 * @param commits takes messages into the replicated log
 * @param fromLog takes them from the log to the event loops of their recipients
 * @param federation returns {@link FederationGateway#NONE} until federation has started
 */
public record DeliveryServices(
        CommitBatcher commits,
        LogDeliveryQueue fromLog,
        SessionReplicas replicas,
        ConnectorSessions connectors,
        ConnectorLeases leases,
        Supplier<FederationGateway> federation) {
    /** Returns the gateway through which stanzas reach other XMPP servers. */
    public FederationGateway remoteDomains() {
        return federation.get();
    }
}

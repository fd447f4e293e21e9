package org.trestle.xmpp.session;

import java.util.function.Function;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.xmpp.endpoint.EndpointContext;

/**
 * The dependencies that all client sessions of a node share, in addition to those of every endpoint.
 *
 * @param streamManagers creates the stream management of a new session
 */
public record SessionContext(
        EndpointContext endpoint,
        FailoverRouting failover,
        PresenceBroadcasts broadcasts,
        PresenceRules rules,
        DirectedPresenceRecorder recorder,
        NonzaHandler nonzas,
        RequestCostLimiter requestCosts,
        Function<ClientSession, StreamManagementOperations> streamManagers) {}

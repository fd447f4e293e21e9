package org.trestle.xmpp.session;

import java.util.function.LongSupplier;
import org.trestle.xmpp.endpoint.EndpointContext;

/**
 * The dependencies that all client sessions of a node share, in addition to those of every endpoint.
 *
 * @param position the log index up to which this node has applied the directory; see
 *     {@link org.trestle.cluster.api.Directory#appliedIndex}
 */
public record SessionContext(
        EndpointContext endpoint,
        FailoverRouting failover,
        PresenceRules rules,
        NonzaHandler nonzas,
        LongSupplier position,
        SessionReplication replication) {}

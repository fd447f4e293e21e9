package org.trestle.xmpp.route.delivery;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.function.Function;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.custody.WaitingStanzas;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.pool.PoolRouter;

/**
 * The dependencies that the parts of the router share.
 *
 * @param gracePeriods returns the grace period of a component's domain
 */
public record RouterDependencies(
        Cluster cluster,
        LocalDomains domains,
        Endpoints endpoints,
        DeliveryServices delivery,
        BridgeHandover handover,
        PoolRouter pools,
        Function<String, Duration> gracePeriods,
        SessionLimits limits,
        JidPriorityClassifier priorities,
        SessionMemoryBudgets memory,
        WaitingStanzas waiting,
        Timers timers,
        MeterRegistry registry) {}

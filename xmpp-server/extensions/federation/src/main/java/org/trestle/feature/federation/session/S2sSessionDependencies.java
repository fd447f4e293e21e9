package org.trestle.feature.federation.session;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.connect.S2sConnectionDependencies;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.xmpp.endpoint.EndpointContext;

/**
 * The dependencies that the authenticated streams of a node share.
 *
 * @param isAccountDomain whether a local domain hosts accounts, as opposed to a service such as rooms
 * @param sessions the open streams; confined to the event loop
 */
public record S2sSessionDependencies(
        S2sConnectionDependencies connections,
        EndpointContext endpoints,
        Supplier<NodeId> self,
        Predicate<String> isAccountDomain,
        InboundLimiter limiter,
        ReplicatedHandledStanzaCounts counts,
        FederationMeters meters,
        Set<ServerSession> sessions) {

    public FederationPolicy policy() {
        return connections.policy().get();
    }

    public EventLoop loop() {
        return connections.loop();
    }

    public long nanos() {
        return endpoints.nanos();
    }

    /** Runs a task on the event loop after a delay. */
    public Timers.Timer after(Duration delay, Runnable task) {
        return endpoints.timers().on(loop()).after(delay, () -> execute(task));
    }

    /** Queues a task on the event loop. The task is dropped if the loop has shut down. Thread-safe. */
    public void execute(Runnable task) {
        try {
            loop().execute(task);
        } catch (RejectedExecutionException stopped) {
            endpoints.meters().lateTask();
        }
    }
}

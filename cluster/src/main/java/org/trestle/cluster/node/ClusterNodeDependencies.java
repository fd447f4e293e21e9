package org.trestle.cluster.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.membership.TrustBundleStore;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.StandbySelector;
import org.trestle.cluster.state.StateMachineTables;

/**
 * The components that a node keeps when it joins or leaves a cluster.
 *
 * @param loop the serial executor for decisions about this node
 * @param files the serial executor for file I/O
 */
record ClusterNodeDependencies(
        AtomicReference<ClusterSettings> currentSettings,
        ClusterDataDirectorySwitcher directories,
        ReplicatedLogFactory engine,
        TransportFactory links,
        Timers timers,
        EventLoop loop,
        Executor files,
        MeterRegistry metrics,
        ClusterState state,
        StateMachineTables tables,
        MemberCommandSubmitter nodes,
        StandbySelector standbys,
        TrustBundleStore trust,
        DelegatingBus bus,
        DelegatingRpc rpc,
        NodeAvailabilityTracker serving,
        ClusterListeners listeners) {

    /** Returns the current settings. Only their advertised addresses change. */
    ClusterSettings settings() {
        return Objects.requireNonNull(currentSettings.get());
    }
}

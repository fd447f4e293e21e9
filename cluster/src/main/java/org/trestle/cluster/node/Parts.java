package org.trestle.cluster.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import org.trestle.cluster.log.LogEngine;
import org.trestle.cluster.membership.Places;
import org.trestle.cluster.membership.Trust;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.StateHeirs;
import org.trestle.cluster.state.StateNodes;
import org.trestle.cluster.state.StateTables;
import org.trestle.cluster.time.Timers;

/**
 * The components that outlive a node's individual memberships.
 *
 * @param loop the serial executor for decisions about this node
 * @param files the serial executor for file I/O
 */
record Parts(
        ClusterSettings settings,
        Places places,
        LogEngine engine,
        Links links,
        Timers timers,
        EventLoop loop,
        Executor files,
        MeterRegistry metrics,
        ClusterState state,
        StateTables tables,
        StateNodes nodes,
        StateHeirs heirs,
        Trust trust,
        LiveBus bus,
        LiveQuestions questions,
        ServingBoard serving,
        Witnesses witnesses) {}

package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.floating.FloatingAddressMonitor;
import org.trestle.operations.floating.FloatingAddressQuery;
import org.trestle.operations.floating.HostReport;

/** The floating addresses of the hosts of a {@link FakeNode} and its cluster. They have none until a dialogue says so. */
final class FakeFloatingAddresses {
    private static final List<NodeId> NODES = List.of(FakeNode.SELF, FakeNode.SECOND, FakeNode.THIRD);

    private final SimTimers timers = new SimTimers();
    private final Map<NodeId, HostReport> hosts = new HashMap<>();
    final FloatingAddressQuery query;
    final FloatingAddressMonitor monitor;

    FakeFloatingAddresses(Cluster cluster) {
        query = answerFor(cluster);
        monitor = new FloatingAddressMonitor(
                cluster, query, timers, new BackgroundTaskHealth("floating", new SimpleMeterRegistry()));
    }

    FloatingAddressQuery answerFor(Cluster member) {
        return new FloatingAddressQuery(
                member, () -> hosts.getOrDefault(member.self(), new HostReport(List.of(), List.of(), true, true)));
    }

    /** Gives the hosts these addresses, and lets a minute pass. Only the first {@code withKeepalived} hosts run keepalived. */
    void set(int withKeepalived, String... addressesOfHosts) {
        boolean isFirst = hosts.isEmpty();
        for (int i = 0; i < NODES.size(); i++) {
            List<String> own = addressesOfHosts[i].isEmpty() ? List.of() : List.of(addressesOfHosts[i].split(" "));
            hosts.put(NODES.get(i), new HostReport(own, List.of(), true, i < withKeepalived));
        }
        if (isFirst) {
            monitor.start();
        }
        timers.advance(Duration.ofMinutes(1));
    }
}

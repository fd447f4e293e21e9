package org.trestle.operations.drain;

import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.policy.DrainingNodes;

/** Raises an alarm for each draining node. A drain is intentional, but easily forgotten. */
public final class DrainAlarms implements AlarmTracker.Source {
    private final Cluster cluster;
    private final DrainingNodes draining;

    public DrainAlarms(Cluster cluster) {
        this.cluster = cluster;
        this.draining = new DrainingNodes(cluster.tables());
    }

    @Override
    public List<Alarm> now() {
        return cluster.status().peers().stream()
                .filter(peer -> peer.up() && draining.contains(peer.id()))
                .map(peer -> new Alarm(
                        Alarm.PEER_DRAINING,
                        peer.name(),
                        "serviceUnavailable",
                        "the node " + peer.name() + " is draining and accepts no new connections",
                        "stop it when \"trestle node status\" on it reports that it is empty; a restart or "
                                + "\"trestle node drain off\" ends the drain"))
                .toList();
    }
}

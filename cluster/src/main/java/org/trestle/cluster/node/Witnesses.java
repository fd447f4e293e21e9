package org.trestle.cluster.node;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Election;
import org.trestle.cluster.api.Ending;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Witness;

/** The cluster listeners, which outlive the node's memberships. A new listener first receives the current state. */
final class Witnesses implements Witness {
    private final List<Witness> all = new CopyOnWriteArrayList<>();
    private final Map<NodeId, Running> running = new ConcurrentHashMap<>();
    private volatile @Nullable Election latest;

    private record Running(String name, long epoch) {}

    Subscription add(Witness witness) {
        Election election = latest;
        if (election != null) {
            witness.elected(election);
        }
        running.forEach((node, run) -> witness.began(node, run.name(), run.epoch()));
        all.add(witness);
        return () -> all.remove(witness);
    }

    @Override
    public void elected(Election election) {
        latest = election;
        all.forEach(witness -> witness.elected(election));
    }

    @Override
    public void began(NodeId node, String name, long epoch) {
        running.put(node, new Running(name, epoch));
        all.forEach(witness -> witness.began(node, name, epoch));
    }

    @Override
    public void ended(NodeId node, String name, long epoch, Ending why, Duration ago) {
        running.computeIfPresent(node, (same, run) -> run.epoch() == epoch ? null : run);
        all.forEach(witness -> witness.ended(node, name, epoch, why, ago));
    }
}

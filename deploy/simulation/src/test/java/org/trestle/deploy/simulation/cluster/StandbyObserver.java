package org.trestle.deploy.simulation.cluster;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.deploy.simulation.runtime.World;

/** Traces the choice of one node's standby, and tracks whether the log has recorded it. */
final class StandbyObserver {
    private final World world;
    private @Nullable Standby chosen;
    private String recorded = "";
    private long changedMillis;

    StandbyObserver(World world, Cluster node) {
        this.world = world;
        node.standbys().onStandbyChange(standby -> {
            chosen = standby;
            changed("chooses " + standby);
        });
        String key = "heir/" + node.self();
        node.tables().watch("cluster", (before, after) -> {
            Row row = after == null ? before : after;
            if (row.key().equals(key)) {
                recorded = after == null ? "" : new String(after.value(), StandardCharsets.US_ASCII);
                changed("records the standby [" + recorded + "]");
            }
        });
    }

    private void changed(String event) {
        changedMillis = world.millis();
        world.trace(() -> world.loop() + " " + event);
    }

    /** Returns whether the chosen standby has been recorded for at least this long. */
    boolean isRecordedFor(long millis) {
        return chosen != null
                && recorded.equals(chosen.node() + " " + chosen.epoch())
                && world.millis() - changedMillis >= millis;
    }
}

package org.trestle.operations.sites;

import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;

/** Raises an alarm while a witness can no longer pass on the writes that an absent site has missed. */
public record WitnessAlarms(Cluster cluster) implements AlarmTracker.Source {

    public static final String WITNESS_LOG_FULL = "witnessLogFull";

    @Override
    public List<Alarm> now() {
        return cluster.status().peers().stream()
                .filter(peer -> cluster.sites().discardedBy(peer.id()) > 0)
                .map(
                        witness -> new Alarm(
                                WITNESS_LOG_FULL,
                                witness.name(),
                                "error",
                                "the witness " + witness.name()
                                        + " has discarded log entries that only one site has, so the loss of that site would now lose archived messages and profiles",
                                "start the nodes that are down; until then, take backups often, and keep them outside the running site"))
                .toList();
    }
}

package org.trestle.feature.turn;

import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/** Applies changes to the settings of this node's relay. */
final class TurnReconfigurer {
    private final Cluster cluster;
    private final TurnAdminOperations turn;

    TurnReconfigurer(Cluster cluster, TurnAdminOperations turn) {
        this.cluster = cluster;
        this.turn = turn;
    }

    /** Returns the current settings. */
    LocalTurnSettings now() {
        return turn.state();
    }

    /**
     * Reconfigures the relay while it keeps running. Returns a message about the allocations that nevertheless ended,
     * or an empty string if none did.
     */
    String apply(LocalTurnSettings after) throws ConsoleException {
        if (after.equals(now()) && turn.status().running()) {
            return "";
        }
        int before = turn.endedByMoves();
        turn.change(after);
        Await.appliedEverywhere(cluster);
        int ended = turn.endedByMoves() - before;
        return ended == 0 ? "" : "; that ended " + ended + " allocations, whose clients used a previous address";
    }
}

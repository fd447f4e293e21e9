package org.trestle.cluster.liveness;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.NodeId;

/** The two commands that failure detection writes to the log. */
public interface LivenessCommands {

    /** Announces a new epoch of this node; completes with its number once applied here. */
    CompletionStage<Long> announce();

    /** Declares that another node was lost in {@code epoch}. */
    CompletionStage<Void> declareLost(NodeId node, long epoch);
}

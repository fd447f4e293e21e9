package org.trestle.cluster.node;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * Tells the cluster while this witness lacks log entries that only one site has, so that the other nodes raise an alarm. The
 * report is a replicated row, which outlasts a restart of the witness.
 *
 * @param discardedEarly see {@link org.trestle.cluster.log.ReplicatedLog#discardedEarly}
 */
record WitnessDiscardReporter(SiteTopology topology, LongSupplier discardedEarly) {

    private static final Logger LOG = LoggerFactory.getLogger(WitnessDiscardReporter.class);

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Updates the report periodically, until the member is closed. */
    void start(Timers timers, BooleanSupplier closed) {
        timers.after(INTERVAL, () -> {
            if (!closed.getAsBoolean()) {
                update().whenComplete((done, failure) -> start(timers, closed));
            }
        });
    }

    /** A commit that fails is repeated by the next update. */
    CompletionStage<?> update() {
        long reported = topology.sites().discardedBy(topology.self());
        long discarded = Math.max(reported, discardedEarly.getAsLong());
        long atRisk = topology.mayDiscard(discarded) ? 0 : discarded;
        if (atRisk == reported) {
            return CompletableFuture.completedFuture(null);
        }
        return topology.sites().recordDiscarded(topology.self(), atRisk).thenRun(() -> {
            if (reported == 0) {
                LOG.warn("this witness has no room for its log, and has discarded entries that only one site has");
            }
        });
    }
}

package org.trestle.feature.calls.history;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.store.Store;

/** Runs the background work: it stores the queued events, delivers them to the webhook, and deletes expired records. */
public final class CallHistoryTasks implements AutoCloseable {
    /** Events that happen within this time share a commit. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(200);

    /** How soon a node takes over the work of a failed one, if no new event prompts it. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    private static final Duration EXPIRY_INTERVAL = Duration.ofHours(1);

    private final List<ClusterTask> tasks;
    private final ListenerRegistration events;

    /** @param sends whether this node is the one that posts events; requests from several would repeat and overtake each other */
    public CallHistoryTasks(Cluster cluster, Store store, Timers timers, MeterRegistry metrics, BooleanSupplier sends) {
        CallHistoryStore history = new CallHistoryStore(cluster.tables(), store, timers);
        CallWebhookSender sender = new CallWebhookSender(cluster, history, timers);
        ClusterTask storing = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("call-history", metrics),
                history::hasQueuedEvents,
                history::storeQueuedEvents);
        ClusterTask sending = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("call-webhook", metrics),
                () -> sender.hasWebhook() && sends.getAsBoolean(),
                sender::sendOldest);
        ClusterTask expiring = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("call-history-expiry", metrics),
                () -> true,
                () -> history.deleteExpired().thenApply(done -> false));
        tasks = List.of(storing, sending, expiring);
        events = cluster.tables()
                .watch(
                        CallEventQueue.TABLE,
                        (before, after) -> (after == null ? sending : storing).request(BATCH_DELAY));
        storing.repeatEvery(POLL_INTERVAL);
        sending.repeatEvery(POLL_INTERVAL);
        expiring.repeatEvery(EXPIRY_INTERVAL);
    }

    @Override
    public void close() {
        events.close();
        tasks.forEach(ClusterTask::close);
    }
}

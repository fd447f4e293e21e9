package org.trestle.operations.floating;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.operations.floating.FloatingAddressHealth.AddressStatus;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.ports.FloatingAddressStore;
import org.trestle.xmpp.policy.DrainingNodes;

/**
 * Records this host's floating addresses, follows the holders of all of them, and raises the alarms. It sends no request in a cluster
 * that has no such address. Thread-safe; one poll runs at a time.
 */
public final class FloatingAddressMonitor implements AlarmTracker.Source, Subsystem {
    static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** A condition must last this long, because keepalived needs up to 4.3 s to move an address, and the nodes to notice it. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(8);

    /**
     * How long an address may be unavailable while a node is draining or down, which has its own alarm. A drain moves the connections
     * within 30 s, and the example for keepalived then waits up to 40 s for the node's return.
     */
    static final Duration RESTART_GRACE_PERIOD = Duration.ofSeconds(90);

    private final Cluster cluster;
    private final FloatingAddressQuery query;
    private final Timers timers;
    private final BackgroundTaskHealth task;
    private final FloatingAddressStore store;
    private final DrainingNodes draining;
    private volatile List<AddressStatus> statuses = List.of();
    private volatile List<Alarm> alarms = List.of();
    private volatile boolean closed;

    // These are confined to the polls.
    private Map<String, Long> firstSeenNanos = Map.of();
    private long lastRestartNanos;

    public FloatingAddressMonitor(
            Cluster cluster, FloatingAddressQuery query, Timers timers, BackgroundTaskHealth task) {
        this.cluster = cluster;
        this.query = query;
        this.timers = timers;
        this.task = task;
        this.store = new FloatingAddressStore(cluster.tables());
        this.draining = new DrainingNodes(cluster.tables());
    }

    @Override
    public String name() {
        return "floating addresses";
    }

    @Override
    public void start() {
        lastRestartNanos = timers.nanos();
        poll();
    }

    /** Returns the result of the latest poll. Does not block. */
    public List<AddressStatus> statuses() {
        return statuses;
    }

    @Override
    public List<Alarm> now() {
        return alarms;
    }

    CompletionStage<FloatingAddresses> query() {
        return query.query();
    }

    private void poll() {
        if (!closed) {
            CompletionStage<FloatingAddresses> answers =
                    query.isInUse() ? query.query() : CompletableFuture.completedFuture(FloatingAddresses.NONE);
            task.watch(answers.thenAccept(this::update))
                    .whenComplete((done, failure) -> timers.after(POLL_INTERVAL, this::poll));
        }
    }

    private void update(FloatingAddresses addresses) {
        List<Peer> servers =
                addresses.all().isEmpty() ? List.of() : cluster.status().servers();
        FloatingAddressHealth health = new FloatingAddressHealth(addresses, servers);
        statuses = health.statuses();
        alarms = lasting(health);
        // A node that is alone may yet join a cluster or restore a backup, and has no use for the record.
        if (servers.size() > 1 && cluster.serving()) {
            store.add(addresses.of(cluster.self())).exceptionally(repeatedByTheNextPoll -> null);
        }
    }

    private List<Alarm> lasting(FloatingAddressHealth health) {
        long now = timers.nanos();
        if (health.hasServingBackup()
                && health.servers().stream().anyMatch(peer -> !peer.up() || draining.contains(peer.id()))) {
            lastRestartNanos = now;
        }
        boolean isRestarting = now - lastRestartNanos < GRACE_PERIOD.toNanos();
        Map<String, Long> firstSeen = new HashMap<>();
        List<Alarm> lasting = new ArrayList<>();
        for (Alarm alarm : cluster.serving() ? health.alarms() : List.<Alarm>of()) {
            String id = AlarmTracker.id(alarm);
            long since = firstSeenNanos.getOrDefault(id, now);
            firstSeen.put(id, since);
            boolean isExpected = isRestarting && alarm.type().equals(FloatingAddressHealth.UNAVAILABLE);
            if (now - since >= (isExpected ? RESTART_GRACE_PERIOD : GRACE_PERIOD).toNanos() || isActive(id)) {
                lasting.add(alarm);
            }
        }
        firstSeenNanos = firstSeen;
        return List.copyOf(lasting);
    }

    private boolean isActive(String id) {
        return alarms.stream().map(AlarmTracker::id).anyMatch(id::equals);
    }

    @Override
    public void close() {
        closed = true;
    }
}

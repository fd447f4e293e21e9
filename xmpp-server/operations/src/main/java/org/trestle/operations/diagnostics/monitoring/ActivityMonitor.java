package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.query.ClusterQuery;

/** Samples the load and the log of this node, and queries those of the other nodes. Thread-safe. */
public final class ActivityMonitor implements AutoCloseable {
    /** The maximum number of log lines in a result. */
    static final int MAX_LOG_LINES = 200;

    private static final String LOG = "watch.log";
    private static final String LOAD = "watch.load";
    private static final String RATES = "watch.rates";

    private static final int MAX_LOG_LINES_PER_NODE = 200;

    private final Cluster cluster;
    private final Timers timers;
    private final ClusterQuery query;
    private final RoundTripTimes delays = new RoundTripTimes();
    private final CallBridgeNodeLocator bridges;
    private final ActivityHistory samples;
    final LogBuffer logBuffer;
    /** The latest load of each node, which is shown while that node does not respond. */
    private final Map<String, LoadSnapshot> known = new ConcurrentHashMap<>();

    private volatile Timers.@Nullable Timer next;
    private volatile boolean closed;

    /**
     * The load of one node.
     *
     * @param answers whether the node responded to this query; otherwise the load is the last known one
     * @param load null if the node has never responded
     * @param delay the round-trip time; null for this node, and if the node has never responded
     */
    record NodeLoad(
            String node,
            boolean answers,
            @Nullable LoadSnapshot load,
            @Nullable Duration delay) {}

    public ActivityMonitor(
            Cluster cluster, Timers timers, MeterReader counters, CallBridgeNodeLocator bridges, LogBuffer logBuffer) {
        this.cluster = cluster;
        this.timers = timers;
        this.bridges = bridges;
        this.logBuffer = logBuffer;
        this.samples = new ActivityHistory(counters::total);
        this.query = new ClusterQuery(cluster, timers::nanos, delays::add);
        query.register(
                LOG,
                () -> logBuffer.last(MAX_LOG_LINES_PER_NODE).stream()
                        .map(RecentLogLine::row)
                        .toList());
        query.register(LOAD, () -> LoadSnapshot.of(counters, timers.now()).rows());
        query.register(RATES, seconds -> CompletableFuture.completedFuture(localRates(seconds)));
    }

    /** Builds the reply to another node's request for this node's activity during the last {@code seconds}. */
    private List<List<String>> localRates(String seconds) {
        Duration length = Duration.ofSeconds(Long.parseLong(seconds));
        return ActivityRange.of(samples.all().stream(), length, ActivityHistory.slot(timers.now())).samples().stream()
                .map(ActivitySample::row)
                .toList();
    }

    void begin() {
        sample();
    }

    void sample() {
        if (closed) {
            return;
        }
        next = timers.after(ActivityHistory.INTERVAL, this::sample);
        samples.sample(timers.now());
        loads();
    }

    List<CallBridgeNodeLocator.Location> bridgeLocations() {
        return bridges.locations();
    }

    /** Returns whether call bridges are configured and all of them are connected. */
    public boolean bridgesConnected() {
        List<CallBridgeNodeLocator.Location> bridgeLocations = bridgeLocations();
        return !bridgeLocations.isEmpty()
                && bridgeLocations.stream().noneMatch(place -> place.nodes().isEmpty());
    }

    /** Returns the load of each node, in membership order. */
    CompletionStage<List<NodeLoad>> loads() {
        return query.query(LOAD).thenApply(answers -> {
            answers.rows().forEach((node, rows) -> known.put(node, LoadSnapshot.of(rows)));
            List<Peer> members = cluster.status().servers();
            known.keySet()
                    .retainAll(members.stream()
                            .map(member -> ClusterQuery.name(member, members))
                            .toList());
            return members.stream()
                    .map(member -> {
                        String node = ClusterQuery.name(member, members);
                        return new NodeLoad(
                                member.name(),
                                answers.rows().containsKey(node),
                                known.get(node),
                                delays.to(member.name()));
                    })
                    .toList();
        });
    }

    /** Returns the summed activity of all nodes during the last {@code length}. */
    CompletionStage<ActivityRange> rates(Duration length, Consumer<List<String>> silentNodes) {
        long now = ActivityHistory.slot(timers.now());
        return query.query(RATES, Long.toString(length.toSeconds())).thenApply(answers -> {
            silentNodes.accept(answers.unresponsive());
            return ActivityRange.of(
                    answers.rows().values().stream().flatMap(List::stream).map(ActivitySample::of), length, now);
        });
    }

    /**
     * Returns the latest log lines of each responding node, the oldest first. A line consists of time, level, source
     * and message.
     */
    public CompletionStage<Map<String, List<List<String>>>> logs() {
        return query.query(LOG).thenApply(answers -> answers.rows());
    }

    /** Returns the log lines of all nodes, the latest first, and passes on the nodes that did not answer. */
    CompletionStage<List<RecentLogLine>> log(Consumer<List<String>> onSilent) {
        return query.query(LOG).thenApply(answers -> {
            onSilent.accept(answers.unresponsive());
            List<RecentLogLine> lines = new ArrayList<>();
            answers.rows().forEach((node, rows) -> rows.forEach(row -> lines.add(RecentLogLine.of(node, row))));
            Collections.reverse(lines); // The stable sort keeps lines with equal timestamps in order.
            lines.sort(Comparator.comparing(RecentLogLine::at).reversed());
            return lines.stream().limit(MAX_LOG_LINES).toList();
        });
    }

    @Override
    public void close() {
        closed = true;
        Timers.Timer waiting = next;
        if (waiting != null) {
            waiting.cancel();
        }
    }
}

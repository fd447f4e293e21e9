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
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.query.StringRowJsonCodec;

/** Samples the load and the log of this node, and queries those of the other nodes. Thread-safe. */
public final class ActivityMonitor implements AutoCloseable {
    /** The maximum number of log lines in a result. */
    static final int MAX_LOG_LINES = 200;

    private static final RpcMethod<RpcCodec.None, List<List<String>>> LOG =
            new RpcMethod<>("watch.log", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final RpcMethod<RpcCodec.None, List<List<String>>> LOAD =
            new RpcMethod<>("watch.load", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final RpcMethod<Duration, List<List<String>>> RATES = new RpcMethod<>(
            "watch.rates",
            RpcCodec.TEXT.map(
                    length -> Long.toString(length.toSeconds()),
                    seconds -> Duration.ofSeconds(Long.parseLong(seconds))),
            StringRowJsonCodec.ROWS);

    private static final int MAX_LOG_LINES_PER_NODE = 200;

    private final Cluster cluster;
    private final Timers timers;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> logQuery;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> loadQuery;
    private final RpcEndpoint<Duration, List<List<String>>> ratesQuery;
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
        this.logQuery = new RpcEndpoint<>(cluster, LOG);
        this.loadQuery = new RpcEndpoint<>(cluster, LOAD);
        this.ratesQuery = new RpcEndpoint<>(cluster, RATES);
        logQuery.serve(() -> logBuffer.last(MAX_LOG_LINES_PER_NODE).stream()
                .map(RecentLogLine::row)
                .toList());
        loadQuery.serve(() -> LoadSnapshot.of(counters, timers.now()).rows());
        ratesQuery.serve(length -> CompletableFuture.completedFuture(localRates(length)));
    }

    /** Builds the reply to another node's request for this node's activity during the last {@code length}. */
    private List<List<String>> localRates(Duration length) {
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
        return askServers(loadQuery, RpcCodec.None.VALUE).thenApply(replies -> {
            Map<String, List<List<String>>> answers = replies.byName(shownWithLastKnownLoad -> {});
            answers.forEach((node, rows) -> known.put(node, LoadSnapshot.of(rows)));
            List<Peer> members = cluster.status().servers();
            known.keySet()
                    .retainAll(members.stream()
                            .map(member -> member.uniqueName(members))
                            .toList());
            return members.stream()
                    .map(member -> {
                        String node = member.uniqueName(members);
                        return new NodeLoad(
                                member.name(), answers.containsKey(node), known.get(node), delays.to(member.name()));
                    })
                    .toList();
        });
    }

    /** Returns the summed activity of all nodes during the last {@code length}. */
    CompletionStage<ActivityRange> rates(Duration length, Consumer<List<String>> silentNodes) {
        long now = ActivityHistory.slot(timers.now());
        return askServers(ratesQuery, Duration.ofSeconds(length.toSeconds())).thenApply(replies -> {
            List<String> silent = new ArrayList<>();
            Map<String, List<List<String>>> answers = replies.byName(silent::add);
            silentNodes.accept(silent);
            return ActivityRange.of(
                    answers.values().stream().flatMap(List::stream).map(ActivitySample::of), length, now);
        });
    }

    /**
     * Returns the latest log lines of each responding node, the oldest first. A line consists of time, level, source
     * and message.
     */
    public CompletionStage<Map<String, List<List<String>>>> logs() {
        return askServers(logQuery, RpcCodec.None.VALUE).thenApply(replies -> replies.byName(withoutLog -> {}));
    }

    /** Returns the log lines of all nodes, the latest first, and passes on the nodes that did not answer. */
    CompletionStage<List<RecentLogLine>> log(Consumer<List<String>> onSilent) {
        return askServers(logQuery, RpcCodec.None.VALUE).thenApply(replies -> {
            List<String> silent = new ArrayList<>();
            Map<String, List<List<String>>> answers = replies.byName(silent::add);
            onSilent.accept(silent);
            List<RecentLogLine> lines = new ArrayList<>();
            answers.forEach((node, rows) -> rows.forEach(row -> lines.add(RecentLogLine.of(node, row))));
            Collections.reverse(lines); // The stable sort keeps lines with equal timestamps in order.
            lines.sort(Comparator.comparing(RecentLogLine::at).reversed());
            return lines.stream().limit(MAX_LOG_LINES).toList();
        });
    }

    /** Asks all servers, and records the round-trip time of each other node that answers. */
    private <Q, R> CompletionStage<MemberReplies<R>> askServers(RpcEndpoint<Q, R> query, Q request) {
        List<Peer> members = cluster.status().servers();
        return query.servers().ask(node -> {
            long startNanos = timers.nanos();
            return query.call(node, request).thenApply(reply -> {
                members.stream()
                        .filter(member -> member.id().equals(node) && !node.equals(cluster.self()))
                        .forEach(member -> delays.add(member.name(), Duration.ofNanos(timers.nanos() - startNanos)));
                return reply;
            });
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

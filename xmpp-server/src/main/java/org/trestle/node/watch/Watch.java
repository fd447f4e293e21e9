package org.trestle.node.watch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.time.Timers;
import org.trestle.node.people.Everyone;

/** Samples the load and the log of this node, and queries those of the other nodes. Thread-safe. */
public final class Watch implements AutoCloseable {
    /** The maximum number of log lines in a result. */
    static final int MOST = 200;

    private static final String LOG = "watch.log";
    private static final String LOAD = "watch.load";
    private static final String RATES = "watch.rates";

    private final Cluster cluster;
    private final Timers timers;
    private final Everyone everyone;
    private final Delays delays = new Delays();
    private final Bridges bridges;
    private final Samples samples;
    final LogTail tail = new LogTail();
    /** The latest load of each node, which is shown while that node does not respond. */
    private final Map<String, Load> known = new ConcurrentHashMap<>();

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
            @Nullable Load load,
            @Nullable Duration delay) {}

    public Watch(Cluster cluster, Timers timers, Counters counters, Bridges bridges) {
        this.cluster = cluster;
        this.timers = timers;
        this.bridges = bridges;
        this.samples = new Samples(counters::total);
        this.everyone = new Everyone(cluster, timers::nanos, delays::add);
        everyone.answer(LOG, () -> tail.lines().stream().map(LogLine::row).toList());
        everyone.answer(LOAD, () -> Load.of(counters, timers.now()).rows());
        everyone.answer(RATES, () -> samples.all().stream().map(Sample::row).toList());
    }

    void begin() {
        tail.begin();
        look();
    }

    void look() {
        if (closed) {
            return;
        }
        next = timers.after(Samples.EACH, this::look);
        samples.take(timers.now());
        loads();
    }

    List<Bridges.Place> places() {
        return bridges.places();
    }

    /** Returns whether call bridges are configured and all of them are connected. */
    public boolean bridgesConnected() {
        List<Bridges.Place> places = places();
        return !places.isEmpty()
                && places.stream().noneMatch(place -> place.nodes().isEmpty());
    }

    /** Returns the load of each node, in membership order. */
    CompletionStage<List<NodeLoad>> loads() {
        return everyone.ask(LOAD).thenApply(answers -> {
            answers.rows().forEach((node, rows) -> known.put(node, Load.of(rows)));
            List<Peer> members = cluster.status().peers();
            known.keySet()
                    .retainAll(members.stream()
                            .map(member -> Everyone.name(member, members))
                            .toList());
            return members.stream()
                    .map(member -> {
                        String node = Everyone.name(member, members);
                        return new NodeLoad(
                                member.name(),
                                answers.rows().containsKey(node),
                                known.get(node),
                                delays.to(member.name()));
                    })
                    .toList();
        });
    }

    /** Returns the summed activity of all nodes, the oldest sample first. */
    CompletionStage<List<Sample>> rates() {
        return everyone.ask(RATES).thenApply(answers -> {
            Map<Long, Sample> all = new TreeMap<>();
            answers.rows()
                    .values()
                    .forEach(rows -> rows.stream()
                            .map(Sample::of)
                            .forEach(sample -> all.merge(sample.slot(), sample, Sample::and)));
            // The current interval has not ended on every node.
            all.remove(Samples.slot(timers.now()));
            return List.copyOf(all.values());
        });
    }

    /**
     * Returns the latest log lines of each responding node, the oldest first. A line consists of time, level, source
     * and message.
     */
    public CompletionStage<Map<String, List<List<String>>>> logs() {
        return everyone.ask(LOG).thenApply(answers -> answers.rows());
    }

    /** Returns the log lines of all nodes, the latest first. */
    CompletionStage<List<LogLine>> log() {
        return everyone.ask(LOG).thenApply(answers -> {
            List<LogLine> lines = new ArrayList<>();
            answers.rows().forEach((node, rows) -> rows.forEach(row -> lines.add(LogLine.of(node, row))));
            Collections.reverse(lines); // The stable sort keeps lines with equal timestamps in order.
            lines.sort(Comparator.comparing(LogLine::at).reversed());
            return lines.stream().limit(MOST).toList();
        });
    }

    @Override
    public void close() {
        closed = true;
        Timers.Timer waiting = next;
        if (waiting != null) {
            waiting.cancel();
        }
        tail.end();
    }
}

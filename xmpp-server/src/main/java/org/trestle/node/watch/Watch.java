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

/** Watches this node, and asks the others what they have seen. Any thread. */
public final class Watch implements AutoCloseable {
    /** The most lines that are told. */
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
    /** What each node last told, for the time when it tells nothing. */
    private final Map<String, Load> known = new ConcurrentHashMap<>();

    private volatile Timers.@Nullable Timer next;
    private volatile boolean closed;

    /**
     * A node's load.
     *
     * @param answers whether it told this now; else it is what it told last
     * @param load null when it never told any
     * @param delay to it and back; null for this node, and when it never answered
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
        samples.take(timers.now());
        loads();
        next = timers.after(Samples.EACH, this::look);
    }

    List<Bridges.Place> places() {
        return bridges.places();
    }

    /** Whether there are call bridges, and all of them are connected. */
    public boolean bridgesConnected() {
        List<Bridges.Place> places = places();
        return !places.isEmpty()
                && places.stream().noneMatch(place -> place.nodes().isEmpty());
    }

    /** In the order of the members. */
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

    /** What all nodes together have done, the latest last. */
    CompletionStage<List<Sample>> rates() {
        return everyone.ask(RATES).thenApply(answers -> {
            Map<Long, Sample> all = new TreeMap<>();
            answers.rows()
                    .values()
                    .forEach(rows -> rows.stream()
                            .map(Sample::of)
                            .forEach(sample -> all.merge(sample.slot(), sample, Sample::and)));
            // The last seconds are not over on every node.
            all.remove(Samples.slot(timers.now()));
            return List.copyOf(all.values());
        });
    }

    /** The last lines of each node that answers, each its time, level, source and message; the latest last. */
    public CompletionStage<Map<String, List<List<String>>>> logs() {
        return everyone.ask(LOG).thenApply(answers -> answers.rows());
    }

    /** Lines of all nodes, the latest first. */
    CompletionStage<List<LogLine>> log() {
        return everyone.ask(LOG).thenApply(answers -> {
            List<LogLine> lines = new ArrayList<>();
            answers.rows().forEach((node, rows) -> rows.forEach(row -> lines.add(LogLine.of(node, row))));
            Collections.reverse(lines); // lines of one moment stay in their order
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

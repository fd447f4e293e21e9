package org.trestle.node.alarms.out;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Role;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.time.Timers;
import org.trestle.node.alarms.Alarm;
import org.trestle.node.alarms.Alarms;
import org.trestle.node.alarms.Alarms.Active;
import org.trestle.node.people.TextRows;

/**
 * Sends notifications when alarms are raised and cleared. The first node to record an alarm in the replicated table
 * sends both notifications; if that node is down, the leader sends the second. A node without a quorum reports only the
 * loss of quorum, and does so without coordination.
 */
public final class AlarmsOut implements AutoCloseable {
    private static final String TABLE = "alarms-told";
    private static final Duration LOOK = Duration.ofSeconds(5);
    private static final int WAITING = 64;

    private final OutConfig config;
    private final TaskMonitor recording;
    private final String node;
    private final Cluster cluster;
    private final Alarms alarms;
    private final Timers timers;
    private final List<Way> ways;
    private final Messenger messenger;
    private final Map<String, Instant> over = new HashMap<>();
    private final Executor thread;
    private boolean lonely;
    private long commits;
    private volatile boolean closed;

    /** The result of a test notification on one channel. */
    record Answer(String way, boolean works, String words) {}

    public AlarmsOut(
            OutConfig config, String node, Cluster cluster, Alarms alarms, Timers timers, MeterRegistry registry) {
        this(
                config,
                node,
                cluster,
                alarms,
                timers,
                Stream.of(
                                Stream.ofNullable(config.mail()).map(MailWay::new),
                                Stream.ofNullable(config.webhook()).map(WebhookWay::new))
                        .flatMap(each -> each.map(Way.class::cast))
                        .toList(),
                thread(),
                registry);
    }

    private static Executor thread() {
        ThreadPoolExecutor one =
                new ThreadPoolExecutor(1, 1, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(WAITING), task -> {
                    Thread made = new Thread(task, "alarms-out");
                    made.setDaemon(true);
                    return made;
                });
        one.allowCoreThreadTimeOut(true);
        return one;
    }

    AlarmsOut(
            OutConfig config,
            String node,
            Cluster cluster,
            Alarms alarms,
            Timers timers,
            List<Way> ways,
            Executor thread,
            MeterRegistry registry) {
        this.recording = new TaskMonitor("alarm-recording", registry);
        this.config = config;
        this.node = node;
        this.cluster = cluster;
        this.alarms = alarms;
        this.timers = timers;
        this.ways =
                ways.stream().<Way>map(way -> new MonitoredWay(way, registry)).toList();
        this.thread = thread;
        this.messenger = new Messenger(this.ways, config.perHour(), timers, thread);
    }

    void begin() {
        if (!ways.isEmpty() && !closed) {
            timers.after(LOOK, this::begin);
            look();
        }
    }

    void look() {
        List<Active> active = alarms.active();
        alone(active);
        if (!cluster.serving()) {
            return;
        }
        long commitsBefore = commits;
        Map<String, Row> told = cluster.tables().rows(TABLE).stream().collect(Collectors.toMap(Row::key, row -> row));
        for (Active each : active) {
            boolean lasts = each.age().compareTo(config.gather()) >= 0;
            if (lasts && !told.containsKey(each.id()) && !each.alarm().type().equals(Alarm.QUORUM_LOST)) {
                commit(
                        Change.of()
                                .put(TABLE, each.id(), row(each.alarm()), Change.ABSENT)
                                .build(),
                        notice(Notice.Event.BEGAN, each.id(), each.alarm()));
            }
        }
        over.keySet().retainAll(told.keySet());
        for (Row row : told.values()) {
            if (active.stream().anyMatch(each -> each.id().equals(row.key())) || !mine(row)) {
                over.remove(row.key());
            } else if (lasted(over.computeIfAbsent(row.key(), fresh -> timers.now()))) {
                commit(
                        Change.of().delete(TABLE, row.key(), row.version()).build(),
                        notice(Notice.Event.ENDED, row.key(), alarm(row)));
            }
        }
        if (commits == commitsBefore) {
            recording.succeeded();
        }
    }

    /**
     * Reports the loss and recovery of quorum. No other node can report this, and this node's other alarms are only
     * consequences of it.
     */
    private void alone(List<Active> active) {
        for (Active each : active) {
            if (each.alarm().type().equals(Alarm.QUORUM_LOST)) {
                if (!lonely && each.age().compareTo(config.gather()) >= 0) {
                    lonely = true;
                    messenger.send(notice(Notice.Event.BEGAN, each.id(), each.alarm()));
                }
                return;
            }
        }
        if (lonely && cluster.serving()) {
            lonely = false;
            Alarm back =
                    new Alarm(Alarm.QUORUM_LOST, "", "none", node + " has regained quorum and accepts connections", "");
            messenger.send(notice(Notice.Event.ENDED, Alarm.QUORUM_LOST, back));
        }
    }

    private boolean lasted(Instant since) {
        return !timers.now().isBefore(since.plus(config.gather()));
    }

    /** Returns whether this node is responsible for reporting that the alarm has cleared. */
    private boolean mine(Row row) {
        String owner = TextRows.decode(row.value()).get(0).get(0);
        ClusterStatus status = cluster.status();
        boolean there =
                status.peers().stream().anyMatch(peer -> peer.id().value().equals(owner) && peer.up());
        return owner.equals(cluster.self().value()) || (!there && status.role() == Role.LEADER);
    }

    private void commit(Change change, Notice notice) {
        commits++;
        recording.watch(cluster.tables().commit(change)).thenAccept(outcome -> {
            if (outcome.applied()) {
                messenger.send(notice);
            }
        });
    }

    private Notice notice(Notice.Event event, String id, Alarm alarm) {
        return new Notice(event, id, alarm, node, timers.now(), 0);
    }

    private byte[] row(Alarm alarm) {
        return TextRows.encode(List.of(List.of(
                cluster.self().value(), alarm.type(), alarm.about(), alarm.reason(), alarm.words(), alarm.cure())));
    }

    private static Alarm alarm(Row row) {
        List<String> texts = TextRows.decode(row.value()).get(0);
        return new Alarm(texts.get(1), texts.get(2), texts.get(3), texts.get(4), texts.get(5));
    }

    /** Sends a test notification on each channel. It blocks. */
    List<Answer> test() {
        List<Answer> answers = new ArrayList<>();
        Notice notice = Notice.test(node, timers.now());
        for (Way way : ways) {
            try {
                answers.add(new Answer(way.name(), true, way.send(notice)));
            } catch (IOException refused) {
                answers.add(new Answer(way.name(), false, String.valueOf(refused.getMessage())));
            }
        }
        return answers;
    }

    @Override
    public void close() {
        closed = true;
        if (thread instanceof ExecutorService service) {
            service.shutdownNow();
        }
    }
}

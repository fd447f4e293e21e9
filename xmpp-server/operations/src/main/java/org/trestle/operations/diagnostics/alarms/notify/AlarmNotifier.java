package org.trestle.operations.diagnostics.alarms.notify;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.alarm.AlarmTracker.ActiveAlarm;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Row;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.diagnostics.alarms.notify.ReportedAlarm.Phase;

/**
 * Sends a notification when an alarm is raised and another when it clears. The first node to record the alarm in a
 * replicated table sends both. If that node is down, the leader sends what it has not delivered. A
 * node without a quorum cannot coordinate with the others, so it reports only its own loss of quorum.
 */
public final class AlarmNotifier implements AutoCloseable {
    private static final String TABLE = "alarms-told";
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
    private static final int MAX_QUEUED_TASKS = 64;

    /** The mail server, the webhook and the disk must not delay each other. */
    private static final int THREADS = 3;

    private final Object lock = new Object();
    private final NotificationConfig config;
    private final BackgroundTaskHealth recording;
    private final String node;
    private final Cluster cluster;
    private final AlarmTracker alarms;
    private final Timers timers;
    private final List<NotificationChannel> channels;
    private final List<NotificationQueue> queues;
    private final QuorumLossMarker quorumLoss;

    /** The version of each row whose notification this process has queued. */
    private final Map<String, Long> queued = new HashMap<>();

    private final Map<String, Instant> clearedSince = new HashMap<>();
    private final Executor thread;
    private boolean quorumLossReported;
    private long commits;
    private volatile boolean closed;

    /** The result of a test notification on one channel. */
    record TestResult(String channel, boolean works, String response) {}

    public AlarmNotifier(
            NotificationConfig config,
            String node,
            Path data,
            Cluster cluster,
            AlarmTracker alarms,
            Timers timers,
            MeterRegistry registry) {
        this(
                config,
                node,
                data,
                cluster,
                alarms,
                timers,
                Stream.of(
                                Stream.ofNullable(config.mail()).map(MailChannel::new),
                                Stream.ofNullable(config.webhook())
                                        .map(webhook -> new WebhookChannel(timers::now, webhook)))
                        .flatMap(each -> each.map(NotificationChannel.class::cast))
                        .toList(),
                BoundedExecutors.create("alarms-out", THREADS, MAX_QUEUED_TASKS),
                registry);
    }

    AlarmNotifier(
            NotificationConfig config,
            String node,
            Path data,
            Cluster cluster,
            AlarmTracker alarms,
            Timers timers,
            List<NotificationChannel> channels,
            Executor thread,
            MeterRegistry registry) {
        this.recording = new BackgroundTaskHealth("alarm-recording", registry);
        this.config = config;
        this.node = node;
        this.cluster = cluster;
        this.alarms = alarms;
        this.timers = timers;
        this.channels = channels.stream()
                .<NotificationChannel>map(channel -> new FailureAlarmingChannel(channel, registry))
                .toList();
        this.thread = thread;
        this.queues = this.channels.stream()
                .map(channel -> new NotificationQueue(channel, config.perHour(), timers, thread, this::maySend))
                .toList();
        this.quorumLoss = new QuorumLossMarker(data, thread);
        this.quorumLossReported = quorumLoss.isSet();
    }

    void begin() {
        if (!channels.isEmpty() && !closed) {
            timers.after(POLL_INTERVAL, this::begin);
            poll();
        }
    }

    private void poll() {
        synchronized (lock) {
            if (closed) {
                return;
            }
            Map<String, ActiveAlarm> active = new LinkedHashMap<>();
            alarms.active().forEach(each -> active.put(each.id(), each));
            reportQuorum(active.values());
            if (cluster.serving()) {
                reportAlarms(active);
            }
            queues.forEach(NotificationQueue::flush);
        }
    }

    private void reportAlarms(Map<String, ActiveAlarm> active) {
        long commitsBefore = commits;
        for (ActiveAlarm each : active.values()) {
            if (isPersistent(each)
                    && cluster.tables().get(TABLE, each.id()) == null
                    && !each.alarm().type().equals(ClusterCapability.QUORUM_LOST)) {
                record(each.id(), Change.ABSENT, each.alarm(), Phase.SENDING_BEGIN);
            }
        }
        for (String id : List.copyOf(queued.keySet())) {
            if (!owns(id)) {
                queued.remove(id);
                queues.forEach(queue -> queue.remove(id));
            }
        }
        List<Row> rows = cluster.tables().rows(TABLE).stream()
                .filter(this::isResponsibleFor)
                .sorted(Comparator.comparingLong(Row::version))
                .toList();
        clearedSince.keySet().retainAll(rows.stream().map(Row::key).collect(Collectors.toSet()));
        clearedSince.keySet().removeAll(active.keySet());
        rows.forEach(row -> advance(row, active.get(row.key())));
        if (commits == commitsBefore) {
            recording.succeeded();
        }
    }

    /** Takes the next step for a recorded alarm. A notification is queued only after its phase has been committed. */
    private void advance(Row row, @Nullable ActiveAlarm active) {
        String id = row.key();
        ReportedAlarm reported = ReportedAlarm.decode(row);
        boolean hasEnded = reported.phase() == Phase.SENDING_END;
        if (hasEnded && active != null && isPersistent(active)) {
            record(id, row.version(), active.alarm(), Phase.SENDING_BEGIN);
        } else if (!hasEnded
                && active == null
                && hasPersisted(clearedSince.computeIfAbsent(id, fresh -> timers.now()))) {
            record(id, row.version(), reported.alarm(), Phase.SENDING_END);
        } else if (reported.phase() != Phase.DELIVERED) {
            deliver(row, reported);
        }
    }

    private void deliver(Row row, ReportedAlarm reported) {
        String id = row.key();
        if (!owns(id)) {
            record(id, row.version(), reported.alarm(), reported.phase());
            return;
        }
        enqueueOnce(id);
        if (isQueued(id)) {
            return;
        }
        if (reported.phase() == Phase.SENDING_END) {
            commit(id, Change.of().delete(TABLE, id, row.version()));
        } else {
            record(id, row.version(), reported.alarm(), Phase.DELIVERED);
        }
    }

    /** Queues the notification that the alarm's row calls for, unless this process has already done so. */
    private void enqueueOnce(String id) {
        synchronized (lock) {
            Row row = cluster.tables().get(TABLE, id);
            if (closed || row == null || !owns(id) || Objects.equals(queued.put(id, row.version()), row.version())) {
                return;
            }
            ReportedAlarm reported = ReportedAlarm.decode(row);
            if (reported.phase() != Phase.DELIVERED) {
                enqueue(
                        reported.phase() == Phase.SENDING_END
                                ? AlarmNotification.Event.ENDED
                                : AlarmNotification.Event.BEGAN,
                        id,
                        reported.alarm());
            }
        }
    }

    private boolean isQueued(String id) {
        return queues.stream().anyMatch(queue -> queue.contains(id));
    }

    /** While this node has no quorum, the leader may have taken over its alarms. Called on any thread. */
    private boolean maySend(AlarmNotification notice) {
        return !closed
                && (notice.alarm().type().equals(ClusterCapability.QUORUM_LOST)
                        || (cluster.serving() && owns(notice.id())));
    }

    private boolean owns(String id) {
        Row row = cluster.tables().get(TABLE, id);
        return row != null
                && ReportedAlarm.decode(row).owner().equals(cluster.self().value());
    }

    /**
     * Sends notifications when this node loses and regains its quorum, which no other node can report for it. Other
     * alarms are not sent while the quorum is lost, because they are only consequences of that loss.
     */
    private void reportQuorum(Collection<ActiveAlarm> active) {
        Alarm cleared = new Alarm(
                ClusterCapability.QUORUM_LOST, "", "none", node + " has regained quorum and accepts connections", "");
        String id = AlarmTracker.id(cleared);
        ActiveAlarm lost = active.stream()
                .filter(each -> each.alarm().type().equals(ClusterCapability.QUORUM_LOST))
                .findFirst()
                .orElse(null);
        if (!quorumLossReported && lost != null && isPersistent(lost)) {
            quorumLossReported = true;
            enqueue(AlarmNotification.Event.BEGAN, id, lost.alarm());
        } else if (quorumLossReported && lost == null && cluster.serving()) {
            quorumLossReported = false;
            enqueue(AlarmNotification.Event.ENDED, id, cleared);
        }
        quorumLoss.set(quorumLossReported || isQueued(id));
    }

    private boolean isPersistent(ActiveAlarm alarm) {
        return alarm.age().compareTo(config.debounce()) >= 0;
    }

    private boolean hasPersisted(Instant since) {
        return !timers.now().isBefore(since.plus(config.debounce()));
    }

    /** Returns whether this node owns the row, or stands in for an owner that is down. */
    private boolean isResponsibleFor(Row row) {
        String owner = ReportedAlarm.decode(row).owner();
        ClusterStatus status = cluster.status();
        boolean there =
                status.peers().stream().anyMatch(peer -> peer.id().value().equals(owner) && peer.up());
        return owner.equals(cluster.self().value()) || (!there && status.role() == NodeRole.LEADER);
    }

    private void record(String id, long version, Alarm alarm, Phase phase) {
        commit(
                id,
                Change.of().put(TABLE, id, new ReportedAlarm(cluster.self().value(), alarm, phase).encode(), version));
    }

    private void commit(String id, Change.Builder change) {
        commits++;
        recording
                .watch(cluster.tables().commit(change.build()))
                .thenRun(() -> timers.after(Duration.ZERO, () -> enqueueOnce(id)));
    }

    private void enqueue(AlarmNotification.Event event, String id, Alarm alarm) {
        AlarmNotification notice = new AlarmNotification(event, id, alarm, node, timers.now(), 0);
        for (NotificationQueue queue : queues) {
            queue.add(notice);
            queue.flush();
        }
    }

    List<String> destinations() {
        return channels.stream().map(NotificationChannel::name).toList();
    }

    /** Sends a test notification on each channel. It blocks. */
    List<TestResult> test() {
        List<TestResult> answers = new ArrayList<>();
        AlarmNotification notice = AlarmNotification.test(node, timers.now());
        for (NotificationChannel channel : channels) {
            try {
                answers.add(new TestResult(channel.name(), true, channel.send(notice)));
            } catch (IOException refused) {
                answers.add(new TestResult(channel.name(), false, String.valueOf(refused.getMessage())));
            }
        }
        return answers;
    }

    @Override
    public void close() {
        synchronized (lock) {
            closed = true;
            if (thread instanceof ExecutorService service) {
                service.shutdownNow();
            }
        }
    }
}

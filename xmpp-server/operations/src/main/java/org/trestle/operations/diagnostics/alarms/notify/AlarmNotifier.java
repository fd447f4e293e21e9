package org.trestle.operations.diagnostics.alarms.notify;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
import org.trestle.runtime.query.StringRowJsonCodec;

/**
 * Sends a notification when an alarm is raised and another when it clears. The first node to record the alarm in a
 * replicated table sends both. If that node is down when the alarm clears, the leader sends the second notification. A
 * node without a quorum cannot coordinate with the others, so it reports only its own loss of quorum.
 */
public final class AlarmNotifier implements AutoCloseable {
    private static final String TABLE = "alarms-told";
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
    private static final int MAX_QUEUED_NOTIFICATIONS = 64;

    private final NotificationConfig config;
    private final BackgroundTaskHealth recording;
    private final String node;
    private final Cluster cluster;
    private final AlarmTracker alarms;
    private final Timers timers;
    private final List<NotificationChannel> channels;
    private final NotificationSender sender;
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
            Cluster cluster,
            AlarmTracker alarms,
            Timers timers,
            MeterRegistry registry) {
        this(
                config,
                node,
                cluster,
                alarms,
                timers,
                Stream.of(
                                Stream.ofNullable(config.mail()).map(MailChannel::new),
                                Stream.ofNullable(config.webhook())
                                        .map(webhook -> new WebhookChannel(timers::now, webhook)))
                        .flatMap(each -> each.map(NotificationChannel.class::cast))
                        .toList(),
                BoundedExecutors.create("alarms-out", 1, MAX_QUEUED_NOTIFICATIONS),
                registry);
    }

    AlarmNotifier(
            NotificationConfig config,
            String node,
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
        this.sender = new NotificationSender(this.channels, config.perHour(), timers, thread);
    }

    void begin() {
        if (!channels.isEmpty() && !closed) {
            timers.after(POLL_INTERVAL, this::begin);
            poll();
        }
    }

    void poll() {
        List<ActiveAlarm> active = alarms.active();
        reportQuorum(active);
        if (!cluster.serving()) {
            return;
        }
        long commitsBefore = commits;
        Map<String, Row> recorded =
                cluster.tables().rows(TABLE).stream().collect(Collectors.toMap(Row::key, row -> row));
        for (ActiveAlarm each : active) {
            boolean isPersistent = each.age().compareTo(config.debounce()) >= 0;
            if (isPersistent
                    && !recorded.containsKey(each.id())
                    && !each.alarm().type().equals(Alarm.QUORUM_LOST)) {
                commit(
                        Change.of()
                                .put(TABLE, each.id(), row(each.alarm()), Change.ABSENT)
                                .build(),
                        notice(AlarmNotification.Event.BEGAN, each.id(), each.alarm()));
            }
        }
        clearedSince.keySet().retainAll(recorded.keySet());
        for (Row row : recorded.values()) {
            if (active.stream().anyMatch(each -> each.id().equals(row.key())) || !isResponsibleFor(row)) {
                clearedSince.remove(row.key());
            } else if (hasPersisted(clearedSince.computeIfAbsent(row.key(), fresh -> timers.now()))) {
                commit(
                        Change.of().delete(TABLE, row.key(), row.version()).build(),
                        notice(AlarmNotification.Event.ENDED, row.key(), alarm(row)));
            }
        }
        if (commits == commitsBefore) {
            recording.succeeded();
        }
    }

    /**
     * Sends notifications when this node loses and regains its quorum, which no other node can report for it. Other
     * alarms are not sent while the quorum is lost, because they are only consequences of that loss.
     */
    private void reportQuorum(List<ActiveAlarm> active) {
        for (ActiveAlarm each : active) {
            if (each.alarm().type().equals(Alarm.QUORUM_LOST)) {
                if (!quorumLossReported && each.age().compareTo(config.debounce()) >= 0) {
                    quorumLossReported = true;
                    sender.send(notice(AlarmNotification.Event.BEGAN, each.id(), each.alarm()));
                }
                return;
            }
        }
        if (quorumLossReported && cluster.serving()) {
            quorumLossReported = false;
            Alarm cleared =
                    new Alarm(Alarm.QUORUM_LOST, "", "none", node + " has regained quorum and accepts connections", "");
            sender.send(notice(AlarmNotification.Event.ENDED, Alarm.QUORUM_LOST, cleared));
        }
    }

    private boolean hasPersisted(Instant since) {
        return !timers.now().isBefore(since.plus(config.debounce()));
    }

    /** Returns whether this node is responsible for reporting that the alarm has cleared. */
    private boolean isResponsibleFor(Row row) {
        String owner = StringRowJsonCodec.decode(row.value()).get(0).get(0);
        ClusterStatus status = cluster.status();
        boolean there =
                status.peers().stream().anyMatch(peer -> peer.id().value().equals(owner) && peer.up());
        return owner.equals(cluster.self().value()) || (!there && status.role() == NodeRole.LEADER);
    }

    private void commit(Change change, AlarmNotification notice) {
        commits++;
        recording.watch(cluster.tables().commit(change)).thenAccept(outcome -> {
            if (outcome.applied()) {
                sender.send(notice);
            }
        });
    }

    private AlarmNotification notice(AlarmNotification.Event event, String id, Alarm alarm) {
        return new AlarmNotification(event, id, alarm, node, timers.now(), 0);
    }

    private byte[] row(Alarm alarm) {
        return StringRowJsonCodec.encode(List.of(List.of(
                cluster.self().value(),
                alarm.type(),
                alarm.about(),
                alarm.reason(),
                alarm.description(),
                alarm.remedy())));
    }

    private static Alarm alarm(Row row) {
        List<String> texts = StringRowJsonCodec.decode(row.value()).get(0);
        return new Alarm(texts.get(1), texts.get(2), texts.get(3), texts.get(4), texts.get(5));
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
        closed = true;
        if (thread instanceof ExecutorService service) {
            service.shutdownNow();
        }
    }
}

package org.trestle.admin.alarm;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * Tracks the alarms that this node sees. It polls its sources every few seconds to record when each was raised.
 * Thread-safe.
 */
public final class AlarmTracker implements AutoCloseable {
    public static final String TASK_FAILING = "backgroundTaskFailing";

    private static final Logger LOG = LoggerFactory.getLogger(AlarmTracker.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    private final List<Source> sources;
    private final Timers timers;
    private final Map<String, Since> active = new LinkedHashMap<>();
    private volatile boolean open = true;

    /** Detects the alarm conditions of one part of the node. */
    @FunctionalInterface
    public interface Source {
        /** Returns the current alarms from memory. It must not block. */
        List<Alarm> now();
    }

    private record Since(String id, long nanos) {}

    /** An active alarm and the time since it was raised. */
    public record ActiveAlarm(String id, Alarm alarm, Duration age) {}

    public AlarmTracker(List<Source> sources, Timers timers) {
        this.sources = new CopyOnWriteArrayList<>(sources);
        this.timers = timers;
    }

    public void add(Source source) {
        sources.add(source);
    }

    /** Starts polling the sources. */
    public void begin() {
        if (open) {
            timers.after(POLL_INTERVAL, this::begin);
            active();
        }
    }

    /** Returns the active alarms, oldest first. */
    public List<ActiveAlarm> active() {
        List<Alarm> found = new ArrayList<>();
        sources.forEach(source -> found.addAll(alarmsOf(source)));
        long now = timers.nanos();
        List<ActiveAlarm> all = new ArrayList<>();
        synchronized (active) {
            Map<String, Alarm> byKey = new LinkedHashMap<>();
            found.forEach(alarm -> byKey.putIfAbsent(key(alarm), alarm));
            active.keySet().retainAll(byKey.keySet());
            byKey.forEach((key, alarm) -> active.computeIfAbsent(key, fresh -> new Since(id(alarm), now)));
            active.forEach((key, since) -> {
                Alarm alarm = byKey.get(key);
                if (alarm != null) {
                    all.add(new ActiveAlarm(since.id(), alarm, Duration.ofNanos(now - since.nanos())));
                }
            });
        }
        return all;
    }

    /** Returns the alarms of one source. A source that fails must not hide the alarms of the others. */
    private static List<Alarm> alarmsOf(Source source) {
        try {
            return source.now();
        } catch (RuntimeException failure) {
            String name = source.getClass().getSimpleName();
            LOG.error("internal error in the alarm check {}", name, failure);
            return List.of(new Alarm(
                    TASK_FAILING,
                    name,
                    "error",
                    "the alarm check " + name + " is failing: " + failure,
                    "the node's log has the stack trace; report it, and restart the node if the alarm remains"));
        }
    }

    /**
     * Derives an alarm's ID from the key that identifies its condition, so that the same condition has the same ID on
     * every node.
     */
    public static String id(Alarm alarm) {
        return UUID.nameUUIDFromBytes(key(alarm).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    private static String key(Alarm alarm) {
        return alarm.type() + " " + alarm.about();
    }

    @Override
    public void close() {
        open = false;
    }
}

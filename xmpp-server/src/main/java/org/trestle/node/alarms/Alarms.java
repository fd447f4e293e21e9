package org.trestle.node.alarms;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.time.Timers;

/** All that is wrong now, as this node sees it. Looks every few seconds, so that it knows since when. Any thread. */
public final class Alarms implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Alarms.class);
    private static final Duration LOOK = Duration.ofSeconds(5);

    private final List<Source> sources;
    private final Timers timers;
    private final Map<String, Since> active = new LinkedHashMap<>();
    private volatile boolean open = true;

    /** Sees what is wrong with one part of the node. */
    @FunctionalInterface
    public interface Source {
        /** From memory; must not block. */
        List<Alarm> now();
    }

    private record Since(String id, long nanos) {}

    /** An alarm that is on. */
    public record Active(String id, Alarm alarm, Duration age) {}

    public Alarms(List<Source> sources, Timers timers) {
        this.sources = List.copyOf(sources);
        this.timers = timers;
    }

    /** Begins to look. */
    public void begin() {
        if (open) {
            timers.after(LOOK, this::begin);
            active();
        }
    }

    /** Those that are on, the oldest first. */
    public List<Active> active() {
        List<Alarm> found = new ArrayList<>();
        sources.forEach(source -> found.addAll(alarmsOf(source)));
        long now = timers.nanos();
        List<Active> all = new ArrayList<>();
        synchronized (active) {
            Map<String, Alarm> byKey = new LinkedHashMap<>();
            found.forEach(alarm -> byKey.putIfAbsent(alarm.type() + " " + alarm.about(), alarm));
            active.keySet().retainAll(byKey.keySet());
            byKey.forEach((key, alarm) -> active.computeIfAbsent(key, fresh -> new Since(id(key), now)));
            active.forEach((key, since) -> {
                Alarm alarm = byKey.get(key);
                if (alarm != null) {
                    all.add(new Active(since.id(), alarm, Duration.ofNanos(now - since.nanos())));
                }
            });
        }
        return all;
    }

    /** A source that fails must not hide the alarms of the others. */
    private static List<Alarm> alarmsOf(Source source) {
        try {
            return source.now();
        } catch (RuntimeException failure) {
            String name = source.getClass().getSimpleName();
            LOG.error("internal error in the alarm check {}", name, failure);
            return List.of(new Alarm(
                    Alarm.TASK_FAILING,
                    name,
                    "error",
                    "the alarm check " + name + " is failing: " + failure,
                    "the node's log has the stack trace; report it, and restart the node if the alarm remains"));
        }
    }

    /** The same for the same trouble, on each node. */
    private static String id(String key) {
        return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)).toString();
    }

    @Override
    public void close() {
        open = false;
    }
}

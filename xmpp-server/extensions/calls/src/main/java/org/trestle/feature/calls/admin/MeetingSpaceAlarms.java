package org.trestle.feature.calls.admin;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.MeetingSpaceStore;

/** Raises an alarm when spaces exist but no call bridge can host them, and publishes the metrics of calls. Thread-safe. */
public final class MeetingSpaceAlarms implements AlarmTracker.Source {
    public static final String SPACES_UNAVAILABLE = "spacesUnavailable";

    /**
     * How long spaces may be without a call bridge before the alarm is raised. This gives a bridge time to restart, or
     * to connect after this node starts.
     */
    static final Duration GRACE = Duration.ofSeconds(30);

    private final Cluster cluster;
    private final MeetingSpaceStore spaces;
    private final LiveCallStore calls;
    private final InstantSource clock;
    private volatile Instant lastHealthy;

    public MeetingSpaceAlarms(Cluster cluster, InstantSource clock, SecureRandom random, MeterRegistry registry) {
        this.cluster = cluster;
        this.clock = clock;
        this.spaces = new MeetingSpaceStore(cluster.tables(), random);
        this.calls = new LiveCallStore(cluster, clock, random);
        this.lastHealthy = clock.instant();
        Gauge.builder("calls.bridges", () -> calls.hosts().available().size()).register(registry);
        Gauge.builder("calls.live", () -> calls.list().size()).register(registry);
        Gauge.builder(
                        "calls.participants",
                        () -> calls.list().stream()
                                .mapToInt(call -> call.members().size())
                                .sum())
                .register(registry);
    }

    @Override
    public List<Alarm> now() {
        Instant now = clock.instant();
        // Raise no alarm while this node is not serving: without a quorum its list of bridges is stale, and a separate
        // alarm reports that.
        if (!cluster.serving() || spaces.isEmpty() || !calls.hosts().available().isEmpty()) {
            lastHealthy = now;
        }
        return lastHealthy.plus(GRACE).isAfter(now)
                ? List.of()
                : List.of(new Alarm(
                        SPACES_UNAVAILABLE,
                        "spaces",
                        "noCallBridge",
                        BridgeSetupCommands.NO_BRIDGE,
                        BridgeSetupCommands.NO_BRIDGE_REMEDY));
    }
}

package org.trestle.operations.clock;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterTime;
import org.trestle.runtime.console.DurationText;

/** Raises alarms for a member's wrong clock, for an unconfirmed jump of the time, and for a store that is in the future. */
public final class ClockAlarms implements AlarmTracker.Source {
    public static final String CLOCK_OFF = "clockOff";
    public static final String CLOCK_JUMPED = "clockJumped";
    public static final String STORE_TIME_AHEAD = "storeTimeAhead";

    private static final Duration MAX_OFFSET = Duration.ofSeconds(5);

    private final Cluster cluster;
    private final ClusterTime time;
    private final Supplier<@Nullable Instant> futureDate;

    /** @param futureDate supplies the date that new messages get, if it is in the future */
    public ClockAlarms(Cluster cluster, ClusterTime time, Supplier<@Nullable Instant> futureDate) {
        this.cluster = cluster;
        this.time = time;
        this.futureDate = futureDate;
    }

    @Override
    public List<Alarm> now() {
        ClusterTime.Status status = time.status();
        List<Alarm> alarms = new ArrayList<>();
        for (ClusterStatus.Peer peer : cluster.status().peers()) {
            Duration offset = status.offsets().get(peer.id());
            if (offset != null && offset.abs().compareTo(MAX_OFFSET) > 0) {
                alarms.add(
                        new Alarm(
                                CLOCK_OFF,
                                peer.name(),
                                "error",
                                "the clock of " + peer.name() + " is " + describe(offset)
                                        + " the other clocks, so the cluster ignores it",
                                "synchronize all nodes with the same time servers (\"timedatectl\" shows whether a clock is synchronized)"));
            }
        }
        Instant future = futureDate.get();
        if (status.needsAttention()) {
            alarms.add(new Alarm(
                    CLOCK_JUMPED,
                    "",
                    "error",
                    describeJump(status),
                    "if the clocks are wrong, correct them; if they are right, run \"xmpp clock confirm\""));
        } else if (future != null) {
            alarms.add(new Alarm(
                    STORE_TIME_AHEAD,
                    "",
                    "error",
                    "new messages are archived with the future date " + future.truncatedTo(ChronoUnit.SECONDS),
                    "check that the clocks are right, and then run \"xmpp clock repair\""));
        }
        return alarms;
    }

    private static String describeJump(ClusterTime.Status status) {
        Instant now = status.time().truncatedTo(ChronoUnit.SECONDS);
        return status.ignoredJump().isZero()
                ? "the time has jumped forward by " + DurationText.format(status.unconfirmed()) + " to " + now
                        + "; what has expired because of the jump is not deleted"
                : "the clocks have jumped, and are " + describe(status.ignoredJump())
                        + " the cluster time, which continues at " + now;
    }

    static String describe(Duration ahead) {
        return DurationText.format(ahead.abs()) + (ahead.isNegative() ? " behind" : " ahead of");
    }
}

package org.trestle.operations.diagnostics.alarms;

import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.operations.diagnostics.doctor.ClockCheck;

/**
 * Raises an alarm for each node whose clock differs from the others. It compares the clocks once a minute and caches
 * the result.
 */
public final class ClockAlarms implements AlarmTracker.Source {
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    private final ClockCheck clocks;
    private final LongSupplier nanos;
    private volatile long lastCheckNanos;
    private volatile List<Alarm> last = List.of();

    public ClockAlarms(ClockCheck clocks, LongSupplier nanos) {
        this.clocks = clocks;
        this.nanos = nanos;
        this.lastCheckNanos = nanos.getAsLong() - CHECK_INTERVAL.toNanos();
    }

    @Override
    public List<Alarm> now() {
        long now = nanos.getAsLong();
        if (now - lastCheckNanos >= CHECK_INTERVAL.toNanos()) {
            lastCheckNanos = now;
            clocks.check()
                    .thenAccept(off -> last = off.entrySet().stream()
                            .map(node -> new Alarm(
                                    Alarm.CLOCK_OFF,
                                    node.getKey(),
                                    "error",
                                    node.getValue().description(),
                                    node.getValue().remedy()))
                            .toList());
        }
        return last;
    }
}

package org.trestle.node.alarms;

import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.trestle.node.doctor.Clocks;

/**
 * Raises an alarm for each node whose clock differs from the others. It compares the clocks once a minute and caches
 * the result.
 */
public final class ClockAlarms implements Alarms.Source {
    private static final Duration PAUSE = Duration.ofMinutes(1);

    private final Clocks clocks;
    private final LongSupplier nanos;
    private volatile long asked;
    private volatile List<Alarm> last = List.of();

    public ClockAlarms(Clocks clocks, LongSupplier nanos) {
        this.clocks = clocks;
        this.nanos = nanos;
        this.asked = nanos.getAsLong() - PAUSE.toNanos();
    }

    @Override
    public List<Alarm> now() {
        long now = nanos.getAsLong();
        if (now - asked >= PAUSE.toNanos()) {
            asked = now;
            clocks.look()
                    .thenAccept(off -> last = off.entrySet().stream()
                            .map(node -> new Alarm(
                                    Alarm.CLOCK_OFF,
                                    node.getKey(),
                                    "error",
                                    node.getValue().words(),
                                    node.getValue().cure()))
                            .toList());
        }
        return last;
    }
}

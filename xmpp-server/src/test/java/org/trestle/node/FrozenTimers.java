package org.trestle.node;

import java.time.Duration;
import java.time.Instant;
import org.trestle.base.time.Timers;

/** A clock that never advances. */
final class FrozenTimers implements Timers {
    @Override
    public long nanos() {
        return 0;
    }

    @Override
    public Instant now() {
        return Instant.parse("2026-11-21T15:30:00Z");
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        return () -> {};
    }
}

package org.trestle.feature.push;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;

/**
 * Limits the rate of push notifications per device. The first event is sent at once. Further events within the next
 * {@link #INTERVAL} are combined into one notification at the end of that interval. Incoming calls are an exception:
 * the first few in each interval are sent at once. Thread-safe.
 *
 * @param <D> identifies a device
 */
final class PushThrottle<D> {
    static final Duration INTERVAL = Duration.ofSeconds(5);
    static final int CALLS_PER_INTERVAL = 3;

    /** The maximum number of devices that one cluster node notifies within one rate limit interval. */
    static final int MAX_DEVICES = 20_000;

    private static final class Interval {
        int calls;

        @Nullable
        PushEvent deferred;
    }

    private final Timers timers;
    private final BiConsumer<D, PushEvent> send;
    private final Map<D, Interval> intervals = new HashMap<>();

    PushThrottle(Timers timers, BiConsumer<D, PushEvent> send) {
        this.timers = timers;
        this.send = send;
    }

    /** Sends or defers a notification. Returns false if it is dropped because of {@link #MAX_DEVICES}. */
    boolean submit(D device, PushEvent event) {
        synchronized (this) {
            Interval interval = intervals.get(device);
            if (interval == null) {
                if (intervals.size() >= MAX_DEVICES) {
                    return false;
                }
                start(device);
            } else if (event.call() && interval.calls < CALLS_PER_INTERVAL) {
                interval.calls++;
            } else {
                interval.deferred = event;
                return true;
            }
        }
        send.accept(device, event);
        return true;
    }

    private void start(D device) {
        Interval interval = new Interval();
        intervals.put(device, interval);
        timers.after(INTERVAL, () -> end(device, interval));
    }

    private void end(D device, Interval interval) {
        PushEvent deferred;
        synchronized (this) {
            intervals.remove(device);
            deferred = interval.deferred;
            if (deferred == null) {
                return;
            }
            start(device);
        }
        send.accept(device, deferred);
    }
}

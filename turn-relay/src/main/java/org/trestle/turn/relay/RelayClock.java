package org.trestle.turn.relay;

import java.util.function.LongSupplier;

/** The clocks of one relay. Both values may be cached for one iteration of the event loop. */
public interface RelayClock {

    /** Returns monotonic nanoseconds. */
    long nanos();

    /** Returns the wall clock in milliseconds since 1970, for display and for credential expiry. */
    long epochMillis();

    /** The system clocks. */
    RelayClock SYSTEM = withDate(System::currentTimeMillis);

    /** Returns the system's monotonic clock, with another source of the date and time. */
    static RelayClock withDate(LongSupplier epochMillis) {
        return new RelayClock() {
            @Override
            public long nanos() {
                return System.nanoTime();
            }

            @Override
            public long epochMillis() {
                return epochMillis.getAsLong();
            }
        };
    }
}

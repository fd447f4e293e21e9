package org.trestle.cluster.clock;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What a member reports about its clocks.
 *
 * @param machine the wall clock of its machine
 * @param time its cluster time, or null if no majority has bounded that since the member started
 * @param confirmed its confirmed time, or null if it has none yet
 * @param generation how often an operator has confirmed a jump
 */
record ClockReading(
        Instant machine, @Nullable Instant time, @Nullable Instant confirmed, long generation) {
    private static final int BYTES = 4 * Long.BYTES;
    private static final long ABSENT = 0;

    static ClockReading decode(byte[] encoded) {
        ByteBuffer in = ByteBuffer.wrap(encoded);
        long first = in.getLong();
        return new ClockReading(
                Instant.ofEpochMilli(in.getLong()), instant(in.getLong()), instant(first), in.getLong());
    }

    byte[] encode() {
        return ByteBuffer.allocate(BYTES)
                .putLong(confirmed == null ? ABSENT : confirmed.toEpochMilli())
                .putLong(machine.toEpochMilli())
                .putLong(time == null ? ABSENT : time.toEpochMilli())
                .putLong(generation)
                .array();
    }

    /** Returns the reading that the member would report after this much time. */
    ClockReading after(Duration elapsed) {
        return new ClockReading(
                machine.plus(elapsed),
                time == null ? null : time.plus(elapsed),
                confirmed == null ? null : confirmed.plus(elapsed),
                generation);
    }

    private static @Nullable Instant instant(long millis) {
        return millis == ABSENT ? null : Instant.ofEpochMilli(millis);
    }
}

package org.trestle.deploy.bench.turn;

/**
 * A histogram of packet latencies with a resolution of one microsecond. One thread writes it; read it only afterwards.
 */
final class PacketLatencyHistogram {
    private static final int LONGEST_MICROS = 50_000;

    private final int[] counts = new int[LONGEST_MICROS + 1];
    private long total;

    void add(long nanos) {
        counts[(int) Math.max(0, Math.min(LONGEST_MICROS, nanos / 1_000))]++;
        total++;
    }

    long count() {
        return total;
    }

    /** Returns the latency in microseconds that the fraction {@code share} of the packets did not exceed. */
    int micros(double share) {
        long rank = (long) Math.ceil(share * total);
        long sum = 0;
        for (int micros = 0; micros < LONGEST_MICROS; micros++) {
            sum += counts[micros];
            if (sum >= rank) {
                return micros + 1;
            }
        }
        return LONGEST_MICROS;
    }
}

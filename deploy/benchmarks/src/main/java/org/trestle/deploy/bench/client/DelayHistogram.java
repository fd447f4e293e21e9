package org.trestle.deploy.bench.client;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** A latency histogram with 128 buckets per power of two. */
public final class DelayHistogram {
    private static final int PART_BITS = 7;
    private static final int PARTS = 1 << PART_BITS;

    private final long[] buckets = new long[64 * PARTS];
    private long count;

    public void add(long nanos) {
        long value = Math.max(PARTS, nanos);
        int power = 63 - Long.numberOfLeadingZeros(value);
        int part = (int) (value >> (power - PART_BITS)) & (PARTS - 1);
        buckets[power * PARTS + part]++;
        count++;
    }

    public void clear() {
        Arrays.fill(buckets, 0);
        count = 0;
    }

    /** Returns the upper bound of the bucket that contains the given quantile, in milliseconds. */
    public double percentile(double share) {
        long rank = (long) Math.ceil(share * count);
        long seen = 0;
        for (int i = 0; i < buckets.length; i++) {
            seen += buckets[i];
            if (seen >= rank && seen > 0) {
                int power = i / PARTS;
                long width = 1L << (power - PART_BITS);
                return ((1L << power) + (i % PARTS + 1) * width) / (double) TimeUnit.MILLISECONDS.toNanos(1);
            }
        }
        return 0;
    }
}

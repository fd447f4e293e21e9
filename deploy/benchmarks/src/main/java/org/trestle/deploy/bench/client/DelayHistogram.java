package org.trestle.deploy.bench.client;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** A latency histogram with 16 buckets per power of two. */
public final class DelayHistogram {
    private final long[] buckets = new long[64 * 16];
    private long count;

    public void add(long nanos) {
        long value = Math.max(16, nanos);
        int power = 63 - Long.numberOfLeadingZeros(value);
        int part = (int) (value >> (power - 4)) & 15;
        buckets[power * 16 + part]++;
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
                int power = i / 16;
                long width = 1L << (power - 4);
                return ((1L << power) + (i % 16 + 1) * width) / (double) TimeUnit.MILLISECONDS.toNanos(1);
            }
        }
        return 0;
    }
}

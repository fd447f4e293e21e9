package org.trestle.xmpp.endpoint;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How long a component has taken to answer recent requests. Unlike percentiles, the histograms of several nodes can be added.
 *
 * @param buckets the numbers of answers; each doubling of the time has 16 buckets
 */
public record ResponseTimes(List<Long> buckets, long unanswered, long maxMillis) {
    public static final int WINDOW_MINUTES = 5;

    private static final int STEP_BITS = 4;
    private static final int STEPS = 1 << STEP_BITS;

    /** These reach 32 s. The last one also has all longer times. */
    static final int BUCKETS = 12 * STEPS;

    static final ResponseTimes NONE = new ResponseTimes(Collections.nCopies(BUCKETS, 0L), 0, 0);

    static int bucketOf(long millis) {
        int shift = Math.max(0, Long.SIZE - 1 - Long.numberOfLeadingZeros(millis) - STEP_BITS);
        return (int) Math.min(BUCKETS - 1, shift * (long) STEPS + (millis >> shift));
    }

    private static long upperBoundMillis(int bucket) {
        int shift = Math.max(0, bucket / STEPS - 1);
        return bucket == BUCKETS - 1 ? Long.MAX_VALUE : ((bucket - shift * (long) STEPS + 1) << shift) - 1;
    }

    public long answered() {
        return buckets.stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the time within which this share of the answers came, at most 7 % too high, or null if there was no answer. */
    public @Nullable Long percentileMillis(double share) {
        long left = (long) Math.ceil(share * answered());
        for (int bucket = 0; left > 0 && bucket < BUCKETS; bucket++) {
            left -= buckets.get(bucket);
            if (left <= 0) {
                return Math.min(maxMillis, upperBoundMillis(bucket));
            }
        }
        return null;
    }

    ResponseTimes plus(ResponseTimes other) {
        return new ResponseTimes(
                IntStream.range(0, BUCKETS)
                        .mapToObj(i -> buckets.get(i) + other.buckets.get(i))
                        .toList(),
                unanswered + other.unanswered,
                Math.max(maxMillis, other.maxMillis));
    }

    void write(DataOutputStream out) throws IOException {
        for (long count : buckets) {
            out.writeLong(count);
        }
        out.writeLong(unanswered);
        out.writeLong(maxMillis);
    }

    static ResponseTimes read(DataInputStream in) throws IOException {
        List<Long> buckets = new ArrayList<>();
        while (buckets.size() < BUCKETS) {
            buckets.add(in.readLong());
        }
        return new ResponseTimes(buckets, in.readLong(), in.readLong());
    }
}

package org.trestle.xmpp.endpoint;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A histogram for each of the last few minutes, to which any thread adds without a lock. */
final class RecentResponseTimes {
    private static final int UNANSWERED = ResponseTimes.BUCKETS;
    private static final int MAX_MILLIS = ResponseTimes.BUCKETS + 1;

    /** The present minute is incomplete, so there is one more. */
    private final AtomicLongArray[] minutes = new AtomicLongArray[ResponseTimes.WINDOW_MINUTES + 1];

    private volatile int present;

    RecentResponseTimes() {
        Arrays.setAll(minutes, minute -> new AtomicLongArray(MAX_MILLIS + 1));
    }

    void onAnswered(long millis) {
        AtomicLongArray minute = minutes[present];
        if (millis > minute.get(MAX_MILLIS)) {
            minute.accumulateAndGet(MAX_MILLIS, millis, Math::max);
        }
        minute.incrementAndGet(ResponseTimes.bucketOf(millis));
    }

    void onUnanswered() {
        minutes[present].incrementAndGet(UNANSWERED);
    }

    /** Only one thread at a time may call this. */
    void startMinute() {
        int next = (present + 1) % minutes.length;
        for (int i = 0; i <= MAX_MILLIS; i++) {
            minutes[next].set(i, 0);
        }
        present = next;
    }

    ResponseTimes total() {
        return Stream.of(minutes)
                .map(minute -> new ResponseTimes(
                        IntStream.range(0, ResponseTimes.BUCKETS)
                                .mapToObj(minute::get)
                                .toList(),
                        minute.get(UNANSWERED),
                        minute.get(MAX_MILLIS)))
                .reduce(ResponseTimes.NONE, ResponseTimes::plus);
    }
}

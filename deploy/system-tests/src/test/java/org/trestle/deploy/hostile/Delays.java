package org.trestle.deploy.hostile;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The measured durations of the bystanders' operations. */
final class Delays {
    private final Map<String, List<Long>> nanos = new TreeMap<>();

    /** Records an operation that began at {@code start} and has just ended, and returns the present time. */
    long add(String operation, long start) {
        long now = System.nanoTime();
        nanos.computeIfAbsent(operation, first -> new ArrayList<>()).add(now - start);
        return now;
    }

    /** Returns the median duration of each operation, in microseconds. */
    Map<String, Long> medians() {
        Map<String, Long> medians = new TreeMap<>();
        nanos.forEach((operation, all) ->
                medians.put(operation, all.stream().sorted().toList().get(all.size() / 2) / 1000));
        return medians;
    }
}

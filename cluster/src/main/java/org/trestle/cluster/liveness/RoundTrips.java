package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/**
 * The round-trip time to each member. It is the minimum of the latest pings, because a busy node delays single answers,
 * while the distance delays all of them. Thread-safe.
 */
final class RoundTrips {
    private static final int SAMPLES = 8;

    private final Map<NodeId, List<Long>> samples = new ConcurrentHashMap<>();

    void record(NodeId member, long nanos) {
        samples.merge(
                member,
                List.of(nanos),
                (older, newest) -> Stream.concat(newest.stream(), older.stream())
                        .limit(SAMPLES)
                        .toList());
    }

    void retain(Collection<NodeId> members) {
        samples.keySet().retainAll(members);
    }

    /** Returns null if the member has not answered a ping yet. */
    @Nullable
    Duration of(NodeId member) {
        List<Long> latest = samples.get(member);
        return latest == null ? null : Duration.ofNanos(Collections.min(latest));
    }
}

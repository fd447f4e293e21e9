package org.trestle.edge.forward;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.trestle.base.budget.BoundedMap;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;

/**
 * Counts events by label, and records the peer and the time of each label's latest event. Only the most recently used
 * labels are kept. Confined to the event loop.
 */
final class LruEventCounter {
    private static final int MAX_LABELS = 10;

    private final Map<String, Latest> byLabel = BoundedMap.fifo(MAX_LABELS);

    private record Latest(InetAddress peer, long count, long nanos) {}

    void record(String label, InetAddress peer) {
        Latest before = byLabel.remove(label);
        byLabel.put(label, new Latest(peer, before == null ? 1 : before.count() + 1, System.nanoTime()));
    }

    /** Returns the event count and the latest event of each label, most recently used label first. */
    List<Activity> recent() {
        long now = System.nanoTime();
        List<Activity> recent = new ArrayList<>();
        byLabel.forEach((label, latest) -> recent.add(
                0,
                new Activity(
                        label,
                        NetUtil.toAddressString(latest.peer()),
                        latest.count(),
                        TimeUnit.NANOSECONDS.toMillis(now - latest.nanos()))));
        return recent;
    }
}

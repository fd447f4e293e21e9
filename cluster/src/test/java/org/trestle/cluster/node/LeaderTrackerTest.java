package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ObservedLeaderChange;
import org.trestle.cluster.api.ObservedLeaderChange.StepDownReason;
import org.trestle.cluster.log.LogStatus;

/** Tests how a node reports leader changes. */
final class LeaderTrackerTest {
    private static final NodeId ONE = new NodeId("1f00000000000001");
    private static final NodeId TWO = new NodeId("2f00000000000002");

    private final SimTimers timers = new SimTimers();
    private final List<ObservedLeaderChange> received = new ArrayList<>();
    private boolean paused;
    private final LeaderTracker watch = new LeaderTracker(timers, ONE, () -> paused, received::add);

    private void see(NodeId leader, long term, long handedOver) {
        watch.update(
                new LogStatus(false, term, leader, 1, 1, timers.nanos(), List.of(), handedOver),
                former -> Duration.ofMillis(143));
    }

    @Test
    void eachLeaderIsReportedOnceWithTheLeaderlessGap() {
        Instant now = timers.now();
        see(TWO, 1, 0);
        see(TWO, 1, 0);
        see(null, 1, 0);
        see(TWO, 1, 0); // the same leader has led all along
        see(null, 2, 0);
        timers.advance(Duration.ofMillis(57));
        see(ONE, 3, 0);
        see(null, 3, 3);
        timers.advance(Duration.ofMillis(5));
        see(TWO, 4, 3);
        see(ONE, 5, 3);
        paused = true;
        see(TWO, 6, 3);
        assertEquals(
                List.of(
                        new ObservedLeaderChange(now, 1, TWO, null, null, null),
                        new ObservedLeaderChange(now.plusMillis(57), 3, ONE, TWO, Duration.ofMillis(200), null),
                        new ObservedLeaderChange(
                                now.plusMillis(62), 4, TWO, ONE, Duration.ofMillis(5), StepDownReason.HANDED_OVER),
                        new ObservedLeaderChange(now.plusMillis(62), 5, ONE, TWO, Duration.ofMillis(143), null),
                        new ObservedLeaderChange(
                                now.plusMillis(62), 6, TWO, ONE, Duration.ZERO, StepDownReason.STOOD_STILL)),
                received);
    }
}

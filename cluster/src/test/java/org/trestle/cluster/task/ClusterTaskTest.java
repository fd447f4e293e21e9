package org.trestle.cluster.task;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;

final class ClusterTaskTest {
    private static final NodeId SELF = new NodeId("0000000000000001");
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimTimers timers = new SimTimers();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final List<CompletableFuture<Boolean>> runs = new ArrayList<>();
    private NodeRole role = NodeRole.LEADER;
    private boolean serving = true;
    private boolean pending = true;

    private final Cluster cluster = (Cluster) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Cluster.class},
            (proxy, method, arguments) -> method.getName().equals("serving")
                    ? serving
                    : TestStatus.of(SELF, true, role, 1, SELF, null, null, 0, List.of(), null, null));

    private final ClusterTask task =
            new ClusterTask(cluster, timers, new BackgroundTaskHealth("test", registry), () -> pending, () -> {
                runs.add(new CompletableFuture<>());
                return runs.get(runs.size() - 1);
            });

    private void assertRunsAfter(Duration time, int expected) {
        timers.advance(time);
        assertEquals(expected, runs.size());
    }

    private double failing() {
        return registry.get(BackgroundTaskHealth.FAILING_METER).gauge().value();
    }

    @Test
    void aFollowerActsLaterAndOnlyIfWorkRemains() {
        role = NodeRole.FOLLOWER;
        task.request(Duration.ZERO);
        assertRunsAfter(ClusterTask.FOLLOWER_DELAY.minusMillis(1), 0);
        pending = false;
        assertRunsAfter(Duration.ofMinutes(1), 0);
        pending = true;
        task.request(Duration.ZERO);
        assertRunsAfter(ClusterTask.FOLLOWER_DELAY, 1);
    }

    @Test
    void aRequestWaitsUntilTheNodeServes() {
        serving = false;
        task.request(Duration.ZERO);
        assertRunsAfter(Duration.ofMinutes(1), 0);
        serving = true;
        assertRunsAfter(SECOND, 1);
    }

    @Test
    void requestsDuringARunCauseOneMoreRunAfterIt() {
        task.request(Duration.ZERO);
        assertRunsAfter(Duration.ZERO, 1);
        task.request(Duration.ZERO);
        task.request(SECOND);
        assertRunsAfter(Duration.ofMinutes(1), 1);
        runs.get(0).complete(false);
        assertRunsAfter(Duration.ZERO, 2);
        runs.get(1).complete(true);
        assertRunsAfter(Duration.ZERO, 3);
        runs.get(2).complete(false);
        assertRunsAfter(Duration.ofMinutes(1), 3);
    }

    @Test
    void aFailureRaisesTheAlarmUntilAnyNodeHasDoneTheWork() {
        task.request(Duration.ZERO);
        assertRunsAfter(Duration.ZERO, 1);
        runs.get(0).completeExceptionally(new IllegalStateException("no quorum"));
        assertRunsAfter(ClusterTask.RETRY_DELAY, 2);
        assertEquals(1, failing());
        runs.get(1).completeExceptionally(new IllegalStateException("no quorum"));
        pending = false;
        assertRunsAfter(ClusterTask.RETRY_DELAY, 2);
        assertEquals(0, failing());
    }

    @Test
    void aPeriodicTaskRunsUntilItIsClosed() {
        task.repeatEvery(SECOND);
        assertRunsAfter(SECOND, 1);
        runs.get(0).complete(false);
        assertRunsAfter(SECOND, 2);
        runs.get(1).complete(true);
        task.close();
        assertRunsAfter(Duration.ofMinutes(1), 2);
    }
}

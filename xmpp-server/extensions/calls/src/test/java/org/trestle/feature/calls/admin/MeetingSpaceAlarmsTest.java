package org.trestle.feature.calls.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.feature.calls.SpaceFixture;

final class MeetingSpaceAlarmsTest {
    @Test
    void spacesWithoutABridgeRaiseAnAlarmAfterTheGracePeriod() {
        SpaceFixture cluster = new SpaceFixture();
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        MeetingSpaceAlarms alarms = new MeetingSpaceAlarms(cluster, () -> cluster.now, new SecureRandom(), registry);
        cluster.now = cluster.now.plus(MeetingSpaceAlarms.GRACE);
        assertEquals(List.of(), alarms.now());

        cluster.add(Map.of());
        assertEquals(List.of(), alarms.now());
        cluster.now = cluster.now.plus(MeetingSpaceAlarms.GRACE);
        assertEquals(MeetingSpaceAlarms.SPACES_UNAVAILABLE, alarms.now().get(0).type());

        cluster.connectHost("cb1");
        assertEquals(List.of(), alarms.now());
        assertEquals(1, registry.get("calls.bridges").gauge().value());
    }
}

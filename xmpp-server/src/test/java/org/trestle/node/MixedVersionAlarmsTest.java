package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeRole;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.diagnostics.alarms.MixedVersionAlarms;

final class MixedVersionAlarmsTest {
    private long nanos;
    private int levelOfSecond = Cluster.OLDEST_LEVEL;

    private final Cluster cluster = (Cluster) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Cluster.class},
            (proxy, method, arguments) -> switch (method.getName()) {
                case "status" -> TestClusterStatuses.three(NodeRole.LEADER, FakeNode.SELF, true);
                case "level" -> levelOfSecond;
                case "levelOf" -> arguments[0].equals(FakeNode.SECOND) ? levelOfSecond : Cluster.CURRENT_LEVEL;
                default -> throw new UnsupportedOperationException(method.getName());
            });

    private final MixedVersionAlarms alarms = new MixedVersionAlarms(cluster, () -> nanos);

    private List<Alarm> after(int minutes) {
        nanos += Duration.ofMinutes(minutes).toNanos();
        return alarms.now();
    }

    @Test
    void anUpgradeThatStaysUnfinishedRaisesAnAlarmThatNamesTheOlderMember() {
        assertEquals(List.of(), after(0));
        assertEquals(List.of(), after(59));

        Alarm alarm = after(1).get(0);
        assertEquals(ClusterCapability.VERSIONS_MIXED, alarm.type());
        assertTrue(alarm.remedy().startsWith("upgrade xmpp2, or"), alarm.remedy());

        levelOfSecond = Cluster.CURRENT_LEVEL;
        assertEquals(List.of(), after(0));
    }
}

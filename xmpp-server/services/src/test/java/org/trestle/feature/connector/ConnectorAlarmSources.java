package org.trestle.feature.connector;

import java.util.List;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.placement.Pools;

/** Gives the tests of leases and pools the package-private sources of their alarms. */
public final class ConnectorAlarmSources {
    private ConnectorAlarmSources() {}

    public static AlarmTracker.Source missingStandbys(Pools pools) {
        return new MissingStandbyAlarms(pools, pools.timers());
    }

    public static AlarmTracker.Source waitingRooms(Pools pools, CallBridges bridges) {
        return new WaitingRoomAlarms(pools, bridges, () -> List.of(TestCluster.DOMAIN));
    }
}

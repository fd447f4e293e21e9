package org.trestle.feature.apiv1;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.history.CallHistoryStore;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.shell.BuildInfo;

/** The {@code system/status} resource. It has no bit rates, because the nodes do not see the media of most calls. */
final class SystemStatusResource {
    private final MeetingSpaceAndCallStores services;

    SystemStatusResource(MeetingSpaceAndCallStores services) {
        this.services = services;
    }

    /** Trestle needs no license, so {@code activated} tells whether this node has a quorum and can serve. */
    HttpRouteResponse get() {
        Cluster cluster = services.cluster();
        int participants = services.calls().list().stream()
                .mapToInt(call -> call.members().size())
                .sum();
        Duration uptime = Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime());
        return XmlResponses.ok(XmlResponses.of("status")
                .child("hostId", cluster.self().value())
                .child("softwareVersion", BuildInfo.CURRENT.version())
                .child("uptimeSeconds", Long.toString(uptime.toSeconds()))
                .child("activated", Boolean.toString(cluster.serving()))
                .child("clusterEnabled", Boolean.toString(cluster.status().clustered()))
                .child("callLegsActive", Integer.toString(participants))
                .child("callLegsCompleted", Long.toString(CallHistoryStore.completedConnections(cluster.tables()))));
    }
}

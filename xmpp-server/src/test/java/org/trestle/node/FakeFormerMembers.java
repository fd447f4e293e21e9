package org.trestle.node;

import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.operations.backup.LiveOriginalGuard;

/** The nodes that answer a restore on a {@link FakeNode}. */
final class FakeFormerMembers implements LiveOriginalGuard.Probe {
    final Map<String, ClusterIdentity> clustersByHost = new HashMap<>();

    @Override
    public @Nullable ClusterIdentity clusterAt(NodeAddress clusterPort) {
        return clustersByHost.get(clusterPort.host());
    }

    @Override
    public @Nullable X509Certificate certificateAt(NodeAddress clientPort, String domain) {
        return null;
    }
}

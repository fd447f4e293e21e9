package org.trestle.feature.support;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.feature.DeclaredHandler;

/** Gives the reference pages the stanza handlers that the features register. */
public final class DeclaredHandlers {
    private DeclaredHandlers() {}

    public static List<DeclaredHandler> of(List<Capability<?>> capabilities) throws Exception {
        try (FederatedNetwork network = new FederatedNetwork(capabilities)) {
            return network.site(TestCluster.DOMAIN, 1)
                    .cluster
                    .node(0)
                    .internals()
                    .features()
                    .declaredHandlers();
        }
    }
}

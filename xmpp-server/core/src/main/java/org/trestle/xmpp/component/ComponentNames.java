package org.trestle.xmpp.component;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.xmpp.policy.LocalDomains;

/** Maps domains to call bridges: {@code cb1} connects as {@code cb1.<a local domain>}. Thread-safe. */
public record ComponentNames(CallBridges callBridges, LocalDomains domains) {

    /** Returns the first label of a direct subdomain of a local domain, or null for any other domain. */
    @Nullable
    String name(String domain) {
        int dot = domain.indexOf('.');
        return dot > 0 && domains.test(domain.substring(dot + 1)) ? domain.substring(0, dot) : null;
    }

    /** Returns whether a call bridge of the cluster may connect as this domain. */
    public boolean isComponent(String domain) {
        String name = name(domain);
        return name != null && callBridges.find(name) != null;
    }

    /** Returns the component domains that are connected to any node, in a stable order. */
    public List<String> connected(ClusterSessionDirectory directory) {
        List<String> connected = new ArrayList<>();
        for (String domain : new TreeSet<>(domains.all())) {
            for (CallBridge bridge : callBridges.list()) {
                String component = bridge.name() + "." + domain;
                if (directory.active(component) != null) {
                    connected.add(component);
                }
            }
        }
        return connected;
    }
}

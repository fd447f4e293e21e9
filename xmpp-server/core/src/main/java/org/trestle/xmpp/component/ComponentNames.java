package org.trestle.xmpp.component;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.xmpp.policy.LocalDomains;

/** Maps domains to call bridges and gateways: {@code cb1} connects as {@code cb1.<a local domain>}. Thread-safe. */
public record ComponentNames(CallBridges callBridges, LocalDomains domains) {

    /** Returns the first label of a direct subdomain of a local domain, or null for any other domain. */
    @Nullable
    String name(String domain) {
        int dot = domain.indexOf('.');
        return dot > 0 && domains.test(domain.substring(dot + 1)) ? domain.substring(0, dot) : null;
    }

    /** Returns whether a call bridge or a gateway of the cluster may connect as this domain. */
    public boolean isComponent(String domain) {
        String name = name(domain);
        return name != null
                && (callBridges.find(name) != null || callBridges.gateways().exists(name));
    }

    public boolean isGateway(String domain) {
        String name = name(domain);
        return name != null && callBridges.gateways().exists(name) && !domains.test(domain);
    }

    /** Returns the gateway that may connect as this domain, or null. */
    public @Nullable Gateway gateway(String domain) {
        String name = name(domain);
        return name == null || domains.test(domain)
                ? null
                : callBridges.gateways().find(name);
    }

    /** Returns whether this is the domain of a gateway that users of other servers may reach. */
    public boolean isFederated(String domain) {
        Gateway gateway = gateway(domain);
        return gateway != null && gateway.federated();
    }

    public boolean isCallBridge(String domain) {
        String name = name(domain);
        return name != null && callBridges.find(name) != null;
    }

    /** Returns whether this is the domain of a call bridge whose calls are handed over to its next instance. */
    public boolean hasHandover(String domain) {
        String name = name(domain);
        return name != null && callBridges.hasHandover(name);
    }

    /** Returns the component domains that are connected to any node, in a stable order. */
    public List<String> connected(ClusterSessionDirectory directory) {
        List<String> connected = new ArrayList<>();
        for (String domain : new TreeSet<>(domains.all())) {
            for (String name : callBridges.componentNames()) {
                String component = name + "." + domain;
                if (directory.active(component) != null) {
                    connected.add(component);
                }
            }
        }
        return connected;
    }
}

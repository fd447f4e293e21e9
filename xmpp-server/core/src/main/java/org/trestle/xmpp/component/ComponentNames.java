package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.xmpp.policy.LocalDomains;

/** Applies {@link ComponentAddresses} to the call bridges, gateways and domains of the cluster. Thread-safe. */
public record ComponentNames(CallBridges callBridges, LocalDomains domains) {

    /** Returns the name under which a peer may log in as this domain, or null. No component needs to have that name. */
    @Nullable
    String name(String domain) {
        return ComponentAddresses.nameOf(domain, callBridges::isComponent, domains);
    }

    /** Returns the addresses that belong to a name. */
    public List<String> addresses(String name) {
        return ComponentAddresses.all(name, new TreeSet<>(domains.all())).stream()
                .filter(address -> address.equals(name) || name.equals(name(address)))
                .toList();
    }

    /** Completes a stream header's address that is only a label, which is what components written for Openfire send. */
    String complete(String requested) {
        String primary = domains.primary();
        return primary == null || domains.test(requested) ? requested : ComponentAddresses.of(requested, primary);
    }

    /** Explains to the operator why no peer may log in as this domain, or returns null if one may. */
    @Nullable
    String addressProblem(String domain) {
        boolean hasServer = domains.test(domains.serverOf(domain));
        if (hasServer && name(domain) != null) {
            return null;
        }
        String served = "a domain of this server (" + String.join(", ", new TreeSet<>(domains.all())) + ")";
        return hasServer && !domains.test(domain)
                ? "no component has this address, and it is not directly below " + served
                        + "; to add one, type: xmpp component add " + domain
                : "a component connects below or beside " + served;
    }

    /** Returns whether a call bridge or a gateway of the cluster may connect as this domain. */
    public boolean isComponent(String domain) {
        String name = name(domain);
        return name != null && callBridges.isComponent(name);
    }

    public boolean isGateway(String domain) {
        String name = name(domain);
        return name != null && callBridges.gateways().exists(name);
    }

    /** Returns the gateway that may connect as this domain, or null. */
    public @Nullable Gateway gateway(String domain) {
        String name = name(domain);
        return name == null ? null : callBridges.gateways().find(name);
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

    /** Returns whether this is the domain of a call bridge that may manage accounts. */
    public boolean isGranted(String domain) {
        String name = name(domain);
        return name != null && callBridges.isGranted(name);
    }

    /** Returns whether this is the domain of a call bridge whose calls are handed over to its next instance. */
    public boolean hasHandover(String domain) {
        String name = name(domain);
        return name != null && callBridges.hasHandover(name);
    }

    public Duration gracePeriod(String domain) {
        String name = name(domain);
        Duration chosen = name == null ? null : callBridges.gracePeriod(name);
        return chosen == null ? CallBridges.DEFAULT_GRACE_PERIOD : chosen;
    }

    /** Returns whether this is the domain of a call bridge whose instances share its calls. */
    public boolean isPool(String domain) {
        String name = callBridges.hasPools() ? name(domain) : null;
        return name != null && callBridges.isPool(name);
    }

    /** Returns the component domains that are connected to any node, in a stable order. */
    public List<String> connected(ClusterSessionDirectory directory) {
        List<String> names = callBridges.componentNames();
        return new TreeSet<>(domains.all())
                .stream()
                        .flatMap(domain -> names.stream().map(name -> ComponentAddresses.of(name, domain)))
                        .filter(address -> directory.active(address) != null)
                        .distinct()
                        .toList();
    }
}

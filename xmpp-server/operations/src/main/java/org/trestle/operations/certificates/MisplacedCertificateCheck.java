package org.trestle.operations.certificates;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.ports.NodePublicHostnameStore;

/**
 * Detects that a node without a configured host name presents the certificate of another node. Such a node may have a certificate for
 * the domain alone, so the lack of its own name is a mistake only if the certificate has another node's. Thread-safe.
 *
 * @param domain supplies the primary domain, or null while there is none
 * @param identity supplies the node's own certificate
 */
public record MisplacedCertificateCheck(
        Cluster cluster,
        NodeConfig.Identity node,
        Supplier<@Nullable String> domain,
        Supplier<ServerIdentity> identity) {

    public List<CertificateProblem> problems() {
        String primary = domain.get();
        String address = node.client().host();
        if (primary == null || HostName.configured(node.publicName(), address) != null) {
            return List.of();
        }
        ServerIdentity own = identity.get();
        String name = node.hostName(primary);
        if (own.covers(name) || own.covers(address)) {
            return List.of();
        }
        NodePublicHostnameStore publicNames = new NodePublicHostnameStore(cluster);
        for (Peer peer : cluster.status().servers()) {
            String other = HostName.ofNode(
                    peer.name(), publicNames.of(peer.id()), peer.client().host(), primary);
            if (!peer.id().equals(cluster.self()) && !other.equals(primary) && own.covers(other)) {
                return List.of(new CertificateProblem(
                        CertificateProblem.Kind.NAME_MISSING,
                        name,
                        "the certificate " + own.certificateFile() + " is for " + other + ", the name of " + peer.name()
                                + ", and not for " + name
                                + ", the name of this node: browsers and call bridges that use "
                                + "this name refuse it",
                        "obtain a certificate for both the domain and this name, and run \"xmpp certs <key> <crt>\""));
            }
        }
        return List.of();
    }
}

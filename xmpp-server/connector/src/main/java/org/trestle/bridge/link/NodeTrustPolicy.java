package org.trestle.bridge.link;

import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.MemberCertificateSelector;

/**
 * Decides which certificates a program accepts on one port of the nodes. Confined to the links' thread.
 *
 * <p>Once the cluster's CA is known, a server must have a certificate from it. A cluster that was rebuilt from a backup or
 * a survivor has a new CA, but the same certificates for clients. The last known ones are therefore accepted while no
 * address leads to a member. Until a CA is known, they are always accepted, and so is the host's trust store.
 * Behind a proxy with its own certificate, the CA is never learned.
 */
final class NodeTrustPolicy {
    private final KnownNodes nodes;
    private final NodeDialer.Port port;

    /** The addresses that have been tried in vain since a member last answered. */
    private final Set<NodeAddress> withoutMember = new HashSet<>();

    /** The addresses that may be those of a proxy that routes by the server name, and so must be asked for the domain. */
    private final Set<NodeAddress> needDomain = new HashSet<>();

    NodeTrustPolicy(KnownNodes nodes, NodeDialer.Port port) {
        this.nodes = nodes;
        this.port = port;
    }

    /** Returns the verifier for the next connection to an address. */
    NodeCertificateVerifier verifier(NodeAddress node, String domain) {
        String clusterCa = nodes.clusterCa();
        String domainName = SubjectAltNames.ascii(domain);
        List<NodeAddress> addresses = nodes.addresses(port);
        withoutMember.retainAll(addresses);
        needDomain.retainAll(withoutMember);
        if (clusterCa == null) {
            List<String> names = isTrustedAddress(node) ? List.of(domain, node.host()) : List.of(domain);
            return new NodeCertificateVerifier(domainName, null, nodes.fingerprints(), names);
        }
        String caName = MemberCertificateSelector.serverName(clusterCa);
        return hasTriedAll()
                ? new NodeCertificateVerifier(
                        needDomain.contains(node) ? domainName : caName, clusterCa, nodes.fingerprints(), List.of())
                : new NodeCertificateVerifier(caName, clusterCa, List.of(), List.of());
    }

    /** Returns false for an address that only an SRV record has named. */
    boolean isTrustedAddress(NodeAddress node) {
        return nodes.trustedAddresses(port).contains(node);
    }

    /** Returns whether no known address has led to a member. */
    boolean hasTriedAll() {
        return withoutMember.containsAll(nodes.addresses(port));
    }

    /** Records a successful handshake, and returns whether the server has proved that it is a member. */
    boolean onHandshake(NodeAddress node, NodeCertificateVerifier verifier, List<X509Certificate> chain) {
        nodes.presented(CertificateFingerprint.of(chain.get(0)));
        boolean isMember = verifier.authorityIn(chain).isPresent();
        if (isMember) {
            withoutMember.clear();
        } else {
            withoutMember.add(node);
        }
        return isMember;
    }

    /** Records an attempt that has ended without a successful handshake. */
    void onFailure(NodeAddress node, boolean hasStartedTls) {
        if (hasStartedTls && hasTriedAll() && !needDomain.remove(node)) {
            needDomain.add(node);
        }
        withoutMember.add(node);
    }
}

package org.trestle.operations.drain;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.server.RedirectTargets;

/**
 * Selects the addresses of other nodes to which a client or component may be redirected.
 *
 * <p>Clients are redirected only to the nodes' public names, never to internal addresses. Behind NAT or in Kubernetes,
 * a client may appear to be internal although it cannot reach those addresses.
 *
 * @param nodes the other nodes that accept connections
 * @param sharedPort this node's port shared by HTTPS, XMPP and TURN; 0 if it has none
 * @param floating the floating addresses that this node's host has now
 */
record RedirectTargetSelector(List<Target> nodes, int sharedPort, List<String> floating) implements RedirectTargets {

    /**
     * The addresses of a node that accepts connections.
     *
     * @param client the node's own address, with its advertised client port
     * @param sharedPort 0 if the node has none
     * @param floating the floating addresses that its host has now
     * @param certified those of its names and addresses for which its certificate is valid
     */
    record Target(
            NodeAddress client,
            @Nullable String publicName,
            int componentPort,
            int sharedPort,
            List<String> floating,
            List<String> certified) {}

    @Override
    public boolean hasNodes() {
        return !nodes.isEmpty();
    }

    /**
     * Returns the redirect addresses for a client. If the client connected to the port shared with HTTPS, the other
     * nodes' shared ports are preferred, because its firewall may allow no other port.
     */
    @Override
    public List<String> forClient(ConnectionPeer client) {
        boolean shared = sharedPort != 0 && client.server().getPort() == sharedPort;
        List<String> preferred = shared ? publicAddresses(client, Target::sharedPort, false) : List.of();
        return preferred.isEmpty()
                ? publicAddresses(client, node -> node.client().port(), false)
                : preferred;
    }

    /**
     * Returns the redirect addresses for a component. A component that has connected directly from an internal network
     * is sent to the nodes' own addresses, or to floating ones if it has used one, so that a power loss still resets its connection.
     * A host that the component would reject is omitted (RFC 9525). Behind a load balancer that ends TLS, the certificate is not the node's.
     * A name is preferred to an IPv6 address, to which xmpp.js cannot follow a redirect.
     */
    @Override
    public List<String> forComponent(ConnectionPeer component, boolean verifiesHost) {
        boolean inside = component.path() == ConnectionPeer.Path.DIRECT && AddressScope.isInside(component);
        boolean needsCertificate = verifiesHost && component.path() != ConnectionPeer.Path.TLS_BALANCER;
        List<String> own = targetsFor(component).stream()
                .filter(node -> inside
                        && !AddressScope.isKubernetesService(node.client().host()))
                .<String>mapMulti((node, addresses) -> {
                    String host = floatingAddressFor(component, node)
                            .orElse(node.client().host());
                    if (!needsCertificate || node.certified().contains(host)) {
                        addresses.accept(new NodeAddress(host, node.componentPort()).toString());
                    }
                })
                .toList();
        List<String> named = publicAddresses(component, Target::componentPort, needsCertificate);
        boolean isIpv6 = own.stream().allMatch(address -> address.startsWith("["));
        return own.isEmpty() || (isIpv6 && !named.isEmpty()) ? named : own;
    }

    @Override
    public boolean usesFloatingAddress(ConnectionPeer peer) {
        InetAddress used = peer.server().getAddress();
        return peer.path() == ConnectionPeer.Path.DIRECT
                && used != null
                && floating.contains(NetUtil.toAddressString(used));
    }

    /** Omits a node that has lost its floating address, because its public name may lead back to this node. */
    private List<Target> targetsFor(ConnectionPeer peer) {
        List<Target> holders = nodes.stream()
                .filter(node -> floatingAddressFor(peer, node).isPresent())
                .toList();
        return holders.isEmpty() ? nodes : holders;
    }

    /** If the peer has connected to a floating address, returns one of the node that has the same IP version. */
    private Optional<String> floatingAddressFor(ConnectionPeer peer, Target node) {
        InetAddress used = peer.server().getAddress();
        if (used == null || !floating.contains(NetUtil.toAddressString(used))) {
            return Optional.empty();
        }
        return node.floating().stream()
                .filter(address -> NetUtil.isValidIpV4Address(address) == (used instanceof Inet4Address))
                .findFirst();
    }

    /**
     * Returns the public names of the nodes with their ports. A peer that came through a load balancer is redirected to
     * the same port that it used on the load balancer, as reported by the PROXY header.
     */
    private List<String> publicAddresses(ConnectionPeer peer, ToIntFunction<Target> port, boolean needsCertificate) {
        boolean balanced =
                peer.path() != ConnectionPeer.Path.DIRECT && peer.server().getPort() != 0;
        return targetsFor(peer).stream()
                .<String>mapMulti((node, addresses) -> {
                    String name = node.publicName();
                    int target = balanced ? peer.server().getPort() : port.applyAsInt(node);
                    if (name != null
                            && target != 0
                            && AddressScope.isUsable(name, peer)
                            && (!needsCertificate || node.certified().contains(name))) {
                        addresses.accept(new NodeAddress(name, target).toString());
                    }
                })
                .toList();
    }
}

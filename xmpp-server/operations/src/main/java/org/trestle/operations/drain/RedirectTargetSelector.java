package org.trestle.operations.drain;

import java.util.List;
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
 */
record RedirectTargetSelector(List<Target> nodes, int sharedPort) implements RedirectTargets {

    /**
     * The addresses of a node that accepts connections.
     *
     * @param client the node's own address, with its advertised client port
     * @param sharedPort 0 if the node has none
     */
    record Target(NodeAddress client, @Nullable String publicName, int componentPort, int sharedPort) {}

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
        List<String> preferred = shared ? publicAddresses(client, Target::sharedPort) : List.of();
        return preferred.isEmpty()
                ? publicAddresses(client, node -> node.client().port())
                : preferred;
    }

    /**
     * Returns the redirect addresses for a component. A component that has connected directly from an internal network
     * is sent to the nodes' own addresses.
     */
    @Override
    public List<String> forComponent(ConnectionPeer component) {
        boolean inside = component.path() == ConnectionPeer.Path.DIRECT && AddressScope.isInside(component);
        List<String> own = nodes.stream()
                .filter(node -> inside
                        && !AddressScope.isKubernetesService(node.client().host()))
                .map(node -> new NodeAddress(node.client().host(), node.componentPort()).toString())
                .toList();
        return own.isEmpty() ? publicAddresses(component, Target::componentPort) : own;
    }

    /**
     * Returns the public names of the nodes with their ports. A peer that came through a load balancer is redirected to
     * the same port that it used on the load balancer, as reported by the PROXY header.
     */
    private List<String> publicAddresses(ConnectionPeer peer, ToIntFunction<Target> port) {
        boolean balanced =
                peer.path() != ConnectionPeer.Path.DIRECT && peer.server().getPort() != 0;
        return nodes.stream()
                .<String>mapMulti((node, addresses) -> {
                    String name = node.publicName();
                    int target = balanced ? peer.server().getPort() : port.applyAsInt(node);
                    if (name != null && target != 0 && AddressScope.isUsable(name, peer)) {
                        addresses.accept(new NodeAddress(name, target).toString());
                    }
                })
                .toList();
    }
}

package org.trestle.protocol.connector;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.protocol.xml.Element;

/**
 * The members of a cluster that serve XMPP, as a connector learns them.
 *
 * @param clusterCa the fingerprint of the cluster's CA; null unless all members can present a certificate from it
 */
public record NodeList(List<Node> nodes, @Nullable String clusterCa) {
    /** The content of the IQ that asks the server for this list. */
    public static final Element REQUEST =
            Element.of("nodes", ConnectorProtocol.NAMESPACE).build();

    /**
     * One member.
     *
     * @param fingerprints the SHA-256 hashes of its certificates in lower-case hexadecimal; empty if it did not answer
     */
    public record Node(String id, String host, int componentPort, int clientPort, List<String> fingerprints) {
        public Node {
            host = new NodeAddress(host, componentPort).host();
            clientPort = new NodeAddress(host, clientPort).port();
            fingerprints = List.copyOf(fingerprints);
        }
    }

    public NodeList {
        nodes = List.copyOf(nodes);
        if (clusterCa != null && !clusterCa.matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("the attribute cluster-ca is not a SHA-256 fingerprint");
        }
    }

    public NodeList(List<Node> nodes) {
        this(nodes, null);
    }

    /**
     * Reads the answer to {@link #REQUEST}.
     *
     * @throws IllegalArgumentException if a node lacks an attribute or has an invalid address
     */
    public static NodeList read(Element list) {
        return new NodeList(
                list.children("node", ConnectorProtocol.NAMESPACE).stream()
                        .map(node -> new Node(
                                required(node, "id"),
                                required(node, "host"),
                                Integer.parseInt(required(node, "component-port")),
                                Integer.parseInt(required(node, "client-port")),
                                node.children("fingerprint", ConnectorProtocol.NAMESPACE).stream()
                                        .map(Element::text)
                                        .toList()))
                        .toList(),
                list.attribute("cluster-ca"));
    }

    private static String required(Element node, String name) {
        String value = node.attribute(name);
        if (value == null) {
            throw new IllegalArgumentException("a node has no attribute " + name);
        }
        return value;
    }

    public Element element() {
        Element.Builder list = Element.of("nodes", ConnectorProtocol.NAMESPACE);
        if (clusterCa != null) {
            list.attribute("cluster-ca", clusterCa);
        }
        for (Node node : nodes) {
            Element.Builder element = Element.of("node", ConnectorProtocol.NAMESPACE)
                    .attribute("id", node.id())
                    .attribute("host", node.host())
                    .attribute("component-port", Integer.toString(node.componentPort()))
                    .attribute("client-port", Integer.toString(node.clientPort()));
            node.fingerprints().forEach(fingerprint -> element.child("fingerprint", fingerprint));
            list.child(element.build());
        }
        return list.build();
    }
}

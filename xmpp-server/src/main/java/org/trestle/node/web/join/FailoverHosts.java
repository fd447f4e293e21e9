package org.trestle.node.web.join;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;

/**
 * The nodes to which a browser can fail over. All nodes are assumed to serve HTTPS on the port that the browser used
 * for this one.
 *
 * @param hosts supplies the names or addresses of the other nodes that are up
 */
public record FailoverHosts(Supplier<List<String>> hosts) {

    /** Returns each host with its port, formatted for use in a URL. Internal hosts are offered only to a browser that has itself
     * connected directly to an internal host, and the client of an edge can reach no node at all. */
    public List<String> seenFrom(HttpRequest request) {
        String requestedHost = request.host();
        int colon = requestedHost.indexOf(':', requestedHost.indexOf(']') + 1);
        String port = colon < 0 ? "" : requestedHost.substring(colon);
        ConnectionPeer peer = request.peer();
        if (peer.path() == ConnectionPeer.Path.EDGE) {
            return List.of();
        }
        boolean inside = peer.path() == ConnectionPeer.Path.DIRECT
                && AddressScope.isInside(peer)
                && AddressScope.isInternal(requestedHost);
        return hosts.get().stream()
                .filter(host -> inside || !AddressScope.isInternal(host))
                .map(host -> (host.contains(":") ? "[" + host + "]" : host) + port)
                .filter(host -> !host.equals(requestedHost))
                .distinct()
                .toList();
    }
}

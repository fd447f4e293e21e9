package org.trestle.node.web.join;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;

/**
 * The nodes to which a browser can fail over. All nodes are assumed to serve HTTPS on the port that the browser used
 * for this one.
 *
 * @param hosts supplies the names or addresses of the other nodes that are up
 * @param published supplies the names under which the edges are reached
 */
public record FailoverHosts(Supplier<List<String>> hosts, Supplier<List<String>> published) {
    /** Limits the size of the page's Content-Security-Policy header. */
    private static final int MAX_PUBLISHED_HOSTS = 8;

    public FailoverHosts(Supplier<List<String>> hosts) {
        this(hosts, List::of);
    }

    /** Returns each host with its port, formatted for use in a URL. Internal hosts are offered only to a browser that has itself
     * connected directly to an internal host, and the client of an edge gets only the published names. */
    public List<String> seenFrom(HttpRequest request) {
        String requestedHost = request.host();
        int colon = requestedHost.indexOf(':', requestedHost.indexOf(']') + 1);
        String port = colon < 0 ? "" : requestedHost.substring(colon);
        ConnectionPeer peer = request.peer();

        boolean inside = peer.path() == ConnectionPeer.Path.DIRECT
                && AddressScope.isInside(peer)
                && AddressScope.isInternal(requestedHost);
        Stream<String> reachable = peer.path() == ConnectionPeer.Path.EDGE
                ? published.get().stream().limit(MAX_PUBLISHED_HOSTS)
                : hosts.get().stream().filter(host -> inside || !AddressScope.isInternal(host));
        return reachable
                .map(host -> (host.contains(":") ? "[" + host + "]" : host) + port)
                .filter(host -> !host.equals(requestedHost))
                .distinct()
                .toList();
    }
}

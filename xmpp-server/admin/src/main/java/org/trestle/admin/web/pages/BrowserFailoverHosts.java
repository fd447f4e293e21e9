package org.trestle.admin.web.pages;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;

/**
 * The other nodes to which a browser can fail over. All nodes are assumed to serve HTTPS on the port that the browser
 * used for this one.
 *
 * @param hosts supplies the names or addresses of the other nodes that are up
 * @param published supplies the public host names of the edge proxies
 */
public record BrowserFailoverHosts(Supplier<List<String>> hosts, Supplier<List<String>> published) {
    /**
     * The maximum number of edge proxy host names that are offered to a browser. It limits the size of the page's
     * Content-Security-Policy header.
     */
    private static final int MAX_PUBLISHED_HOSTS = 8;

    /**
     * Returns the failover hosts for this request's browser, each as host and port for use in a URL. A browser that
     * came through an edge proxy gets only the edges' public names. Internal hosts are included only if the browser
     * connected directly to an internal host.
     */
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

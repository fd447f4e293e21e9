package org.trestle.node.web.join;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.net.http.HttpRequest;

/**
 * The nodes to which a browser can fail over. All nodes are assumed to serve HTTPS on the port that the browser used
 * for this one.
 *
 * @param hosts supplies the names or addresses of the other nodes that are up
 */
public record FailoverHosts(Supplier<List<String>> hosts) {

    /** Returns each host with its port, formatted for use in a URL. */
    public List<String> seenFrom(HttpRequest request) {
        String requestedHost = request.host();
        int colon = requestedHost.indexOf(':', requestedHost.indexOf(']') + 1);
        String port = colon < 0 ? "" : requestedHost.substring(colon);
        return hosts.get().stream()
                .map(host -> (host.contains(":") ? "[" + host + "]" : host) + port)
                .filter(host -> !host.equals(requestedHost))
                .distinct()
                .toList();
    }
}

package org.trestle.feature.reachability.admin;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.net.SubjectAltNames;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Detects wrong Host headers in requests for the web page for joining calls. A header is wrong if it is not one of the
 * page's public names, which usually means that a reverse proxy has replaced it with an internal name. Requests for
 * other pages are ignored, because scanners send arbitrary names. Thread-safe.
 */
public final class UnexpectedHostHeaderDetector {
    private final ReachabilityReportStore.Dependencies parts;

    public UnexpectedHostHeaderDetector(ReachabilityReportStore store) {
        this.parts = store.parts();
    }

    static Set<String> publishedNames(ReachabilityReportStore.Dependencies parts) {
        Set<String> names = new LinkedHashSet<>();
        parts.joinNames().get().forEach(name -> names.add(CallJoinPageHostCheck.host(name)));
        if (parts.publicName() != null) {
            names.add(SubjectAltNames.ascii(parts.publicName()));
        }
        parts.domains().get().forEach(domain -> names.add(SubjectAltNames.ascii(domain)));
        return names;
    }

    public void observe(HttpRequest request) {
        String path = request.path();
        InetAddress client = request.peer().client().getAddress();
        boolean isProxied = request.peer().path() == ConnectionPeer.Path.PROXY;
        boolean isJoinPage = path.equals("/join") || path.startsWith("/join/") || path.startsWith("/api/join");
        if (!isJoinPage || client == null || (!isProxied && !parts.traffic().isOutside(client))) {
            return;
        }
        String host = request.host().replaceFirst("\\.?(:\\d*)?$", "").toLowerCase(Locale.ROOT);
        if (publishedNames(parts).contains(host) || isOwnName(host, isProxied)) {
            parts.traffic().publishedHost(client);
        } else {
            parts.traffic().unpublishedHost(client, host);
        }
    }

    /**
     * Returns whether a Host header is an acceptable name for this node.
     *
     * <p>A direct request may use an IP address or any name in the node's certificate. A request through a reverse
     * proxy may use only a name in the certificate. If the web page for joining calls has a configured public name,
     * this method returns false for all proxied requests.
     */
    private boolean isOwnName(String host, boolean isProxied) {
        if (isProxied && !parts.joinNames().get().isEmpty()) {
            return false;
        }
        boolean isAddress = NetUtil.createByteArrayFromIpAddressString(host) != null;
        return isAddress
                ? !isProxied
                : SubjectAltNames.covers(parts.certificate().get().get(0), host);
    }
}

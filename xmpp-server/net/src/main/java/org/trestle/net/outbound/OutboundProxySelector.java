package org.trestle.net.outbound;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.base.address.IpNetwork;

/** Sends HTTP and HTTPS through one proxy, except to this host, to link-local addresses and to the listed hosts. Thread-safe. */
public final class OutboundProxySelector extends ProxySelector {
    private final Proxy proxy;
    private final List<String> directNames = new ArrayList<>();
    private final List<IpNetwork> directNetworks = new ArrayList<>();

    /**
     * Creates the selector.
     *
     * @param url has the form {@code http://HOST:PORT}
     * @param direct domains, which include their subdomains, and addresses or networks, which match URLs with an address
     * @throws IllegalArgumentException if the URL or a network is invalid
     */
    public OutboundProxySelector(String url, List<String> direct) {
        HttpTarget target = url.matches("(?i)http://[^@/]+:\\d+/?") ? HttpTarget.of(URI.create(url)) : null;
        if (target == null) {
            throw new IllegalArgumentException("not the URL of a proxy");
        }
        proxy = new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(target.host(), target.port()));
        for (String entry : direct) {
            if (entry.contains("/") || NetUtil.isValidIpV4Address(entry) || NetUtil.isValidIpV6Address(entry)) {
                directNetworks.add(IpNetwork.of(entry));
            } else {
                directNames.add("." + entry.toLowerCase(Locale.ROOT).replaceFirst("^\\*?\\.", ""));
            }
        }
        directNames.add(".localhost");
    }

    /** Java also asks this about plain sockets, which never use the proxy. */
    @Override
    public List<Proxy> select(URI url) {
        HttpTarget target = HttpTarget.of(url);
        return List.of(target == null || isDirect(target.host()) ? Proxy.NO_PROXY : proxy);
    }

    private boolean isDirect(String host) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return address == null
                ? directNames.stream().anyMatch(("." + host)::endsWith)
                : address.isLoopbackAddress()
                        || address.isLinkLocalAddress()
                        || directNetworks.stream().anyMatch(network -> network.contains(address));
    }

    /** There is no other proxy to try, and the caller reports the failure. */
    @Override
    public void connectFailed(URI url, SocketAddress address, IOException failure) {}
}

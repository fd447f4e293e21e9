package org.trestle.operations.web;

import java.util.List;
import java.util.regex.Pattern;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.http.TrustedProxyPolicy;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.config.ProxyProtocolConfig;

/**
 * The {@code trestle.web} options.
 *
 * @param proxies the networks of trusted proxies, which may use plain HTTP and send forwarding headers
 * @param monitors the networks that may read the metrics
 * @param openRelayCheck whether the relay check is available without a login
 * @param origins the origins of web pages that may connect to XMPP
 * @param clientHeader the header in which the proxies name the client
 * @param balancers the load balancers that must send a PROXY protocol header
 */
public record WebConfig(
        List<IpNetwork> proxies,
        List<IpNetwork> monitors,
        boolean openRelayCheck,
        List<String> origins,
        TrustedProxyPolicy.ClientHeader clientHeader,
        ProxyProtocolConfig balancers) {
    private static final String ORIGINS =
            "a list of origins, such as [\"https://meet.example.com\"], or [\"*\"] for all origins";
    private static final Pattern ORIGIN = Pattern.compile("\\*|https?://([\\w.-]+|\\[[0-9a-fA-F:.]+])(:\\d{1,5})?");
    private static final String NETWORKS = "a list of networks, such as [\"127.0.0.0/8\", \"10.1.0.0/16\"]";

    public WebConfig {
        proxies = List.copyOf(proxies);
        monitors = List.copyOf(monitors);
        origins = List.copyOf(origins);
    }

    public static WebConfig read(Options options) throws ConfigurationException {
        return new WebConfig(
                options.list("trestle.web.proxies", NETWORKS, IpNetwork::of),
                options.list("trestle.web.monitors", NETWORKS, IpNetwork::of),
                options.flag("trestle.web.open-relay-check"),
                options.list("trestle.web.origins", ORIGINS, WebConfig::origin),
                options.choice("trestle.web.client-header", TrustedProxyPolicy.ClientHeader.class),
                ProxyProtocolConfig.read(options, "trestle.proxy-protocol.web"));
    }

    TrustedProxyPolicy httpProxies() {
        return new TrustedProxyPolicy(
                address -> proxies.stream().anyMatch(network -> network.contains(address)), clientHeader);
    }

    private static String origin(String text) {
        if (!ORIGIN.matcher(text).matches()) {
            throw new IllegalArgumentException("invalid origin");
        }
        return text;
    }
}

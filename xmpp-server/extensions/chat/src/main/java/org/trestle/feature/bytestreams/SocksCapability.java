package org.trestle.feature.bytestreams;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.capability.NodeContext;

/** Registers the SOCKS5 proxy (XEP-0065) with the node. It shares the HTTPS port. */
public final class SocksCapability {
    public static final Capability<SocksProxy> DECLARATION = Capability.builder(SocksProxy.class)
            .feature((earlier, parts) -> new BytestreamsFeature(parts))
            .commands("xmpp socks", SocksCommands::definitions, (node, proxy) -> new SocksCommands(proxy))
            .install(SocksCapability::install)
            .settings(SocksCommands::settings)
            .table("socks-proxy", CONFIGURATION)
            .metric("socks.relayed", "Bytes that the SOCKS5 proxy has written to clients.")
            .limits(() -> List.of(SocksProxy.SOCKS_CONNECTIONS))
            .build();

    private SocksCapability() {}

    public static SocksProxy proxy(NodeContext node) {
        HttpsOrigin origin = node.origin();
        return new SocksProxy(
                node.cluster(),
                outside -> streamHost(outside ? origin.outside() : origin.own()),
                node.timers(),
                node.metrics());
    }

    private static void install(NodeContext node, SocksProxy proxy) {
        node.hooks().parts().provide(SocksProxy.class, proxy);
        node.hooks().addHttpsProtocol(proxy);
    }

    private static SocksProxy.@Nullable StreamHost streamHost(@Nullable String origin) {
        if (origin == null) {
            return null;
        }
        String authority = origin.substring("https://".length());
        int colon = authority.indexOf(':', authority.indexOf(']') + 1);
        return new SocksProxy.StreamHost(
                (colon < 0 ? authority : authority.substring(0, colon)).replaceAll("[\\[\\]]", ""),
                colon < 0 ? 443 : Integer.parseInt(authority.substring(colon + 1)));
    }
}

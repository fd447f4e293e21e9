package org.trestle.node.subsystem;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.node.config.NodeConfig;

/**
 * The origins (scheme, host and port) under which browsers and clients reach this node's HTTPS routes. Thread-safe.
 *
 * @param edges supplies the origin that the edges publish, or null if there is none
 */
public record HttpsOrigin(NodeConfig.Identity node, Supplier<@Nullable String> edges) {
    public static final int DEFAULT_PORT = 443;

    public static String of(String host, int port) {
        return "https://" + (host.contains(":") ? "[" + host + "]" : host) + (port == DEFAULT_PORT ? "" : ":" + port);
    }

    /** Returns the origin of this node itself, or null if it does not serve HTTPS. */
    public @Nullable String own() {
        String host = node.publicName() == null ? node.client().host() : node.publicName();
        return node.webPort() == 0 ? null : of(host, node.webPort());
    }

    /** Returns the origin for links that leave the network: that of the edges, or else this node's own. */
    public @Nullable String outside() {
        String published = edges.get();
        return published == null ? own() : published;
    }

    /** Returns the same as {@link #outside}, but this node's own origin only if an operator has given it a public name. */
    public @Nullable String named() {
        return node.publicName() == null ? edges.get() : outside();
    }
}

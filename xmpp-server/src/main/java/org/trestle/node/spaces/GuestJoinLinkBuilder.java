package org.trestle.node.spaces;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.node.config.NodeConfig;
import org.trestle.xmpp.feature.calls.space.GuestPolicyStore;
import org.trestle.xmpp.feature.calls.space.MeetingSpace;

/**
 * Builds the links with which guests join spaces. Thread-safe.
 *
 * @param defaultOrigin supplies the origin for a guest policy without a URL, or null if no join page is served
 */
public record GuestJoinLinkBuilder(GuestPolicyStore policy, Supplier<@Nullable String> defaultOrigin) {
    private static final int HTTPS_PORT = 443;

    /** Returns the origin of this node's own join page, or null if the node does not serve HTTPS. */
    public static @Nullable String originOf(NodeConfig config) {
        NodeConfig.Identity node = config.node();
        String host = node.publicName() == null ? node.client().host() : node.publicName();
        return node.webPort() == 0 ? null : origin(host, node.webPort());
    }

    public static String origin(String host, int port) {
        return "https://" + (host.contains(":") ? "[" + host + "]" : host) + (port == HTTPS_PORT ? "" : ":" + port);
    }

    /** Returns the address of the page on which guests type a call ID. It is only a path if no origin is known. */
    public String page() {
        return currentOrigin() + "/join";
    }

    /** Returns the link that admits a guest without the passcode. It contains the space's secret. */
    public String link(MeetingSpace space) {
        return currentOrigin() + space.linkPath();
    }

    private String currentOrigin() {
        String url = policy.get().url();
        String origin = url != null ? url : defaultOrigin.get();
        return origin == null ? "" : origin;
    }
}

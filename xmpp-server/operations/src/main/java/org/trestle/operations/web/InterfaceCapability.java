package org.trestle.operations.web;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.runtime.console.Subsystem;

/** Declares the interfaces through which other hosts reach the commands and routes: HTTPS, the edge tunnels, the shared port and SSH. */
public final class InterfaceCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .install((node, parts) -> parts.listeners().forEach(node.hooks()::add))
            .liveTable(".page-sessions", "A session of the web console that ended after the backup would work again.")
            .metric("shared.connections", "Connections to the shared port, by `event`.")
            .metric("shared.undecided", "Connections to the shared port whose protocol has not been detected yet.")
            .metric("web.connections", "Open HTTP connections.")
            .metric("web.contents", "Bytes of large HTTP request bodies held in memory.")
            .metric("web.events", "Events of the HTTP server, by `event`.")
            .metric("web.unanswered", "HTTP requests that have not been answered yet.")
            .limits(() -> List.of(ConnectionResourceBudgets.HTTP_CONNECTIONS))
            .build();

    private InterfaceCapability() {}

    /** @param listeners the interfaces, in the order in which they start */
    public record Parts(List<Subsystem> listeners) {}
}

package org.trestle.xmpp.route.delivery;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.route.bus.Frame;

/** Pauses and resumes local senders on behalf of slow recipients on other nodes. */
public final class RemoteBackpressure {

    /** A slow recipient on another node, on whose behalf a local sender is paused. */
    private record Holder(NodeId node, String name) {}

    private final Supplier<NodeId> self;
    private final ClusterSessionDirectory directory;
    private final Endpoints endpoints;

    public RemoteBackpressure(RouterDependencies dependencies) {
        this.self = dependencies.cluster()::self;
        this.directory = dependencies.cluster().directory();
        this.endpoints = dependencies.endpoints();
    }

    /**
     * Pauses or resumes a local sender. All local connections of a component are paused together, because the recipient
     * does not know which of them sent the stanza.
     */
    public void flow(NodeId node, Frame.FlowControl flow) {
        Holder holder = new Holder(node, flow.holder());
        if (flow.source() instanceof FullJid full) {
            Binding binding = directory.binding(full.bareJid().toString(), full.resource());
            if (binding != null) {
                apply(endpoints.get(binding.session()), flow.on(), holder);
            }
            return;
        }
        for (ComponentConnectionEntry attachment :
                directory.attachments(flow.source().domain())) {
            if (attachment.node().equals(self.get())) {
                apply(endpoints.get(attachment.connection()), flow.on(), holder);
            }
        }
    }

    private static void apply(@Nullable Endpoint endpoint, boolean on, Holder holder) {
        if (endpoint == null) {
            return;
        }
        if (on) {
            endpoint.resumeReading(holder);
        } else {
            endpoint.pauseReading(holder);
        }
    }
}

package org.trestle.feature.connector;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Tells connectors and packaged call bridges the addresses and certificates of the nodes. A user gets internal
 * addresses only from an internal network, and nobody gets them through an edge.
 */
public final class NodeListFeature implements Feature {
    /** All requests within this time share one query of the cluster. */
    private static final Duration CACHE_TIME = Duration.ofSeconds(2);

    private record Cached(long nanos, CompletableFuture<NodeList> nodes) {}

    private final AtomicReference<@Nullable Cached> cache = new AtomicReference<>();

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification(ConnectorProtocol.NAMESPACE, "Nodes for Trestle's connector", "0");
    }

    /** The protocol is Trestle's own, so it has no entry in the list of supported standards. */
    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        NodeListQuery query = new NodeListQuery(services.cluster());
        context.iq(
                Iq.Type.GET,
                "nodes",
                ConnectorProtocol.NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.REGISTERED.costing(RequestCost.CONNECTION),
                request -> answer(request, services, query));
    }

    private void answer(IqRequest request, FeatureServices services, NodeListQuery query) {
        Jid from = request.iq().from();
        ConnectedPeer session = from == null ? null : services.localSession(from);
        nodes(services.timers().nanos(), query).whenComplete((nodes, failure) -> {
            if (failure != null) {
                request.refuse(StanzaError.of(Condition.INTERNAL_SERVER_ERROR, "cannot list the nodes; try again"));
            } else if (session == null ? isComponent(from, services) : maySee(session, nodes)) {
                request.answer(nodes.element());
            } else {
                request.refuse(StanzaError.of(Condition.FORBIDDEN, "the nodes are listed only inside their network"));
            }
        });
    }

    private static boolean isComponent(@Nullable Jid from, FeatureServices services) {
        return from != null && services.componentNames().isComponent(from.domain());
    }

    private static boolean maySee(ConnectedPeer session, NodeList nodes) {
        ConnectionPeer peer = session.connectionPeer();
        return peer.edge() == null
                && (session.priority() == Priority.RESERVED
                        || nodes.nodes().stream().allMatch(node -> AddressScope.isUsable(node.host(), peer)));
    }

    private CompletionStage<NodeList> nodes(long now, NodeListQuery query) {
        Cached cached = cache.get();
        if (cached == null || now - cached.nanos() > CACHE_TIME.toNanos()) {
            cached = new Cached(now, query.query().toCompletableFuture());
            cache.set(cached);
        }
        return cached.nodes();
    }
}

package org.trestle.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.feature.pubsub.PubSubAdministration;
import org.trestle.feature.pubsub.PubSubAdministration.NodeSummary;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** The publish-subscribe nodes of a {@link FakeNode}: two at pubsub.example.com. */
final class FakePubSub implements PubSubAdministration {
    private final List<NodeSummary> nodes = new ArrayList<>(List.of(
            new NodeSummary("news", BareJid.of("alice@example.com"), "open", 12, 4800, 3),
            new NodeSummary("minutes", BareJid.of("bob@example.com"), "whitelist", 1, 950, 0)));

    private List<NodeSummary> at(Jid service) {
        return service.toString().equals("pubsub.example.com") ? List.copyOf(nodes) : List.of();
    }

    @Override
    public CompletionStage<List<NodeSummary>> nodes(Jid service) {
        return CompletableFuture.completedFuture(at(service));
    }

    @Override
    public CompletionStage<Optional<NodeSummary>> delete(Jid service, String name, boolean dryRun) {
        Optional<NodeSummary> found =
                at(service).stream().filter(node -> node.name().equals(name)).findFirst();
        if (!dryRun) {
            found.ifPresent(nodes::remove);
        }
        return CompletableFuture.completedFuture(found);
    }
}

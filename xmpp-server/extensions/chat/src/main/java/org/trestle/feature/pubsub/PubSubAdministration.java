package org.trestle.feature.pubsub;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** Lists and deletes nodes on behalf of an operator, regardless of their access rules. Thread-safe. */
public interface PubSubAdministration {
    /**
     * A summary of a pubsub node for an operator. {@code creator} is the account whose quota the node counts against.
     */
    record NodeSummary(String name, BareJid creator, String accessModel, int items, long bytes, int subscriptions) {}

    /** Returns the nodes of an account (PEP) or of a service domain, largest first. */
    CompletionStage<List<NodeSummary>> nodes(Jid service);

    /** Describes a node and, unless {@code dryRun} is set, deletes it without notifications. The result is empty if it does not exist. */
    CompletionStage<Optional<NodeSummary>> delete(Jid service, String name, boolean dryRun);
}

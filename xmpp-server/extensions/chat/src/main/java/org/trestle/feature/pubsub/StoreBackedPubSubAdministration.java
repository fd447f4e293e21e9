package org.trestle.feature.pubsub;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.pubsub.PubSubAdministration.NodeSummary;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.store.Store;

/** Administers the nodes in the cluster's store. */
public final class StoreBackedPubSubAdministration implements PubSubAdministration {
    private final PubSubStore store;
    private final Executor executor;

    public StoreBackedPubSubAdministration(Cluster cluster, Store store, Timers timers, Executor executor) {
        this.store = new PubSubStore(cluster, store, timers);
        this.executor = executor;
    }

    @Override
    public CompletionStage<List<NodeSummary>> nodes(Jid service) {
        Set<BareJid> accounts = new LinkedHashSet<>();
        if (service instanceof BareJid account) {
            accounts.add(account);
        } else {
            store.index().names(service).stream()
                    .map(name -> store.index().creator(service, name))
                    .filter(Objects::nonNull)
                    .forEach(accounts::add);
        }
        List<NodeSummary> all = new ArrayList<>();
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (BareJid account : accounts) {
            steps = steps.thenCompose(
                    done -> store.run(account, null, executor, transaction -> summaries(transaction, service))
                            .thenAccept(committed -> all.addAll(committed.result())));
        }
        return steps.thenApply(done -> all.stream()
                .sorted(Comparator.comparingLong(NodeSummary::bytes).reversed())
                .toList());
    }

    private static List<NodeSummary> summaries(AccountPubSubTransaction transaction, Jid service) {
        transaction.list(""); // Preload all keys with one query, instead of one query per pubsub node.
        NodeRepository nodes = new NodeRepository(transaction, service);
        return nodes.nodes(name -> true).stream()
                .map(node -> summary(nodes, node))
                .toList();
    }

    private static NodeSummary summary(NodeRepository nodes, PubSubNode node) {
        List<NodeRepository.ItemKey> keys = nodes.keys(node);
        return new NodeSummary(
                node.name(),
                node.creator(),
                node.config().text(PubSubOption.ACCESS_MODEL),
                keys.size(),
                keys.stream().mapToLong(NodeRepository.ItemKey::bytes).sum(),
                node.subscriptions().size());
    }

    @Override
    public CompletionStage<Optional<NodeSummary>> delete(Jid service, String name, boolean dryRun) {
        BareJid account =
                service instanceof BareJid personal ? personal : store.index().creator(service, name);
        if (account == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return store.run(account, null, executor, transaction -> {
                    NodeRepository nodes = new NodeRepository(transaction, service);
                    PubSubNode node = nodes.find(name);
                    Optional<NodeSummary> summary = Optional.ofNullable(node).map(found -> summary(nodes, found));
                    if (node != null && !dryRun) {
                        nodes.delete(node, null);
                    }
                    return summary;
                })
                .thenApply(PubSubStore.Committed::result);
    }
}

package org.trestle.feature.pubsub.store;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;

/**
 * Removes the affiliations and subscriptions of deleted accounts and call bridges from the pubsub nodes of other
 * accounts, so that a new account with the same name does not inherit them. Of the nodes that
 * the deleted accounts created at a pubsub service, it keeps the shared ones, and frees the names of the others.
 */
public final class DeletedAccountPubSubCleaner implements DeletedAccountTombstones.Cleaner {
    private final PubSubStore store;
    private final Executor executor;

    public DeletedAccountPubSubCleaner(PubSubStore store, Executor executor) {
        this.store = store;
        this.executor = executor;
    }

    @Override
    public CompletionStage<Void> clean(Collection<String> names, Predicate<String> deleted) {
        return store.keeper(executor)
                .keepShared(deleted)
                .thenComposeAsync(done -> removeRights(names, deleted), executor);
    }

    private CompletionStage<Void> removeRights(Collection<String> names, Predicate<String> deleted) {
        Set<Integer> hashes = names.stream().map(String::hashCode).collect(Collectors.toSet());
        CompletionStage<Void> steps = store.index().releaseNames(deleted);
        for (PubSubIndexStore.Location location : store.index().nodesWithMembers(hashes::contains)) {
            steps = steps.thenComposeAsync(
                    done -> store.run(
                                    location.account(),
                                    null,
                                    executor,
                                    transaction -> clean(transaction, location, deleted))
                            .thenAccept(committed -> {}),
                    executor);
        }
        return steps;
    }

    /**
     * Removes the affiliations and subscriptions of deleted JIDs from one pubsub node, and returns whether the node
     * exists. Outcast affiliations are kept, because they grant no rights.
     */
    static boolean clean(
            AccountPubSubTransaction transaction, PubSubIndexStore.Location location, Predicate<String> deleted)
            throws StanzaErrorException {
        NodeRepository nodes = new NodeRepository(transaction, location.service());
        PubSubNode node = nodes.find(location.name());
        if (node != null) {
            Map<Jid, PubSubAffiliation> affiliations = new LinkedHashMap<>(node.affiliations());
            affiliations
                    .entrySet()
                    .removeIf(entry -> entry.getValue() != PubSubAffiliation.OUTCAST
                            && deleted.test(entry.getKey().toString()));
            Set<Jid> subscriptions = new LinkedHashSet<>(node.subscriptions());
            subscriptions.removeIf(subscriber -> deleted.test(subscriber.bare().toString()));
            nodes.save(node.withMembers(affiliations, subscriptions));
        }
        return node != null;
    }
}

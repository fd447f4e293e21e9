package org.trestle.feature.pubsub;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.pubsub.protocol.PubSubIqTransactionRunner;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.store.StoreException;

/** Adds and removes an account's bookmarks (XEP-0402) for other features, and notifies its clients. Thread-safe. */
public final class RoomBookmarks {
    /** A bookmark with which clients join automatically. An empty name or password is omitted. */
    public record Bookmark(String room, String name, String password) {
        private Element element() {
            Element.Builder conference = Element.of("conference", PubSubNamespaces.BOOKMARKS)
                    .attribute("name", name.isEmpty() ? null : name)
                    .attribute("autojoin", "true");
            return (password.isEmpty() ? conference : conference.child("password", password)).build();
        }

        @Override
        public String toString() {
            return "Bookmark[" + room + "]";
        }
    }

    private final Cluster cluster;
    private final PubSubIqTransactionRunner runner;

    RoomBookmarks(Cluster cluster, PubSubIqTransactionRunner runner) {
        this.cluster = cluster;
        this.runner = runner;
    }

    /**
     * Removes the bookmarks of some rooms, and adds those that the account does not have yet. Completes with false, and changes
     * nothing, if the account's limits or its configuration of the bookmarks leave no space for them.
     */
    public CompletionStage<Boolean> update(BareJid account, List<Bookmark> added, Set<String> removed) {
        return runner.write(account, cluster.bus().loop(), transaction -> {
                    NodeRepository nodes = NodeRepository.personal(transaction);
                    PubSubNode node = nodes.findOrCreate(PubSubNamespaces.BOOKMARKS);
                    List<NodeRepository.ItemKey> keys = nodes.keys(node);
                    List<NodeRepository.ItemKey> retracted = keys.stream()
                            .filter(key -> removed.contains(key.id()))
                            .toList();
                    List<PublishedItem> items = added.stream()
                            .filter(bookmark ->
                                    keys.stream().noneMatch(key -> key.id().equals(bookmark.room())))
                            .map(bookmark -> new PublishedItem(
                                    bookmark.room(), account, transaction.nowMillis(), bookmark.element()))
                            .toList();
                    // A full node would evict the user's own bookmarks.
                    if (!items.isEmpty()
                            && keys.size() - retracted.size() + items.size()
                                    > node.config().number(PubSubOption.MAX_ITEMS, Long.MAX_VALUE)) {
                        return false;
                    }
                    if (!retracted.isEmpty()) {
                        nodes.retract(node, retracted, true);
                    }
                    if (!items.isEmpty()) {
                        nodes.publish(node, items);
                    }
                    return true;
                })
                .exceptionallyCompose(failure -> isLimit(FailureCauses.cause(failure))
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean isLimit(Throwable failure) {
        return (failure instanceof StanzaErrorException refusal
                        && refusal.error().condition() != Condition.RESOURCE_CONSTRAINT)
                || (failure instanceof StoreException full && full.reason() == StoreException.Reason.QUOTA);
    }
}

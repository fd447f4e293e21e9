package org.trestle.feature.pubsub.notify;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.feature.pubsub.bookmarks.LegacyBookmarks;
import org.trestle.feature.pubsub.model.NotificationInterests;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.store.StoreRequester;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.session.UserSession;

/** Sends the last published items of PEP nodes to resources that have become interested in them (XEP-0163 4.3.4). Thread-safe. */
final class LastItemSender {
    private final FeatureContext context;
    private final PubSubStore store;
    private final EventNotifier notifier;

    LastItemSender(FeatureContext context, PubSubStore store, EventNotifier notifier) {
        this.context = context;
        this.store = store;
        this.notifier = notifier;
    }

    /**
     * Sends a session the last published PEP items of its own account and of its local contacts. The accounts are read
     * one after another, so that a large roster floods neither the store nor the session's queue. Runs on the session's
     * event loop.
     */
    CompletionStage<Void> sendAll(UserSession session, NotificationInterests interests) {
        BareJid account = session.address().bareJid();
        Deque<BareJid> publishers = new ArrayDeque<>(List.of(account));
        for (Jid contact : new LazyPresenceSubscriptions(context, account).publishers()) {
            if (contact instanceof BareJid local && context.services().domains().test(local.domain())) {
                publishers.add(local);
            }
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        sendNext(session, interests, publishers, done);
        return done;
    }

    private void sendNext(
            UserSession session,
            NotificationInterests interests,
            Deque<BareJid> publishers,
            CompletableFuture<Void> done) {
        if (publishers.isEmpty() || interests.isEmpty() || session.isClosed() || session.presence() == null) {
            done.complete(null);
            return;
        }
        send(publishers.remove(), session.address(), interests, session.loop())
                .whenComplete((sent, failure) -> session.runLater(() -> {
                    // Skip an account whose data is unreadable, so that the other accounts' items are still sent.
                    if (failure == null || FailureCauses.cause(failure) instanceof UnreadableDataException) {
                        sendNext(session, interests, publishers, done);
                    } else {
                        done.completeExceptionally(failure);
                    }
                }));
    }

    /**
     * Sends the last published items of one account's PEP nodes, limited to the nodes that the recipient has requested
     * and may read.
     */
    CompletionStage<Void> send(BareJid account, Jid recipient, NotificationInterests interests, Executor loop) {
        StoreRequester requester = StoreRequester.of(context.services().principalOf(recipient));
        return store.run(requester, account, null, loop, transaction -> lastItems(transaction, recipient, interests))
                .thenAccept(committed -> notifier.send(account, account, committed.result()));
    }

    private List<PubSubEvent> lastItems(
            AccountPubSubTransaction transaction, Jid recipient, NotificationInterests interests) {
        BareJid account = transaction.account();
        NodeRepository nodes = NodeRepository.personal(transaction);
        LazyPresenceSubscriptions roster = new LazyPresenceSubscriptions(context, account);
        List<PubSubEvent> events = new ArrayList<>();
        for (PubSubNode node : nodes.nodes(interests::contains)) {
            boolean sends =
                    node.config().text(PubSubOption.SEND_LAST_PUBLISHED_ITEM).equals("on_sub_and_presence")
                            && node.config().isOn(PubSubOption.DELIVER_NOTIFICATIONS);
            PublishedItem item = sends && node.isReadableBy(recipient, roster) ? nodes.lastItem(node) : null;
            if (item != null) {
                events.add(PubSubEvent.lastItem(account, node, item, recipient));
            }
        }
        if (recipient.bare().equals(account)
                && interests.contains(PubSubNamespaces.LEGACY_BOOKMARKS)
                && nodes.find(PubSubNamespaces.BOOKMARKS) != null) {
            events.add(PubSubEvent.lastItem(
                    account, LegacyBookmarks.node(transaction), LegacyBookmarks.item(transaction), recipient));
        }
        return events;
    }
}

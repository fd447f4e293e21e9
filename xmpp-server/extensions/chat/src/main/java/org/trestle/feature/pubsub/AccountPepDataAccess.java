package org.trestle.feature.pubsub;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.pubsub.bookmarks.LegacyBookmarks;
import org.trestle.feature.pubsub.bookmarks.PrivateXml;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.feature.pubsub.vcard.AccountVCard;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.store.Store;

/**
 * Reads and writes an account's PEP nodes, vCard and private XML without needing a client session. It is used for
 * imports, exports and user directories. Connected clients are not notified of the writes, except for the avatar hash
 * in presence. Thread-safe.
 *
 * <p>A stage fails with a {@link StanzaErrorException} or a {@link org.trestle.store.StoreException} whose message says
 * what was refused, or with the failure of the commit. Import the vCard first, then the private XML, and the PEP nodes
 * last, because the first two are converted to PEP nodes. The caller must make sure that the account exists.
 */
public final class AccountPepDataAccess {
    /**
     * An import starts a new log command when the items in the current one have reached this size. The value leaves
     * room for the item that crosses the limit.
     */
    private static final int MAX_BATCH_BYTES = 128 * 1024;

    /** An approximate upper bound on the bytes that an item's key and header add to its payload. */
    private static final int ITEM_OVERHEAD_BYTES = 1024;

    /** A node with its items, oldest first. */
    public record NodeContent(PubSubNode node, List<PublishedItem> items) {}

    private final PubSubStore store;
    private final Executor executor;

    /** @param executor parses and serializes the data */
    public AccountPepDataAccess(Cluster cluster, Store store, Timers timers, Executor executor) {
        this.store = new PubSubStore(cluster, store, timers);
        this.executor = executor;
    }

    private <T> CompletionStage<T> run(BareJid account, AccountPubSubTransaction.Work<T> work) {
        return store.run(account, null, executor, work).thenApply(PubSubStore.Committed::result);
    }

    private interface Edit {
        void apply(AccountPubSubTransaction transaction) throws StanzaErrorException;
    }

    private CompletionStage<Void> write(BareJid account, Edit edit) {
        return run(account, transaction -> {
                    edit.apply(transaction);
                    return true;
                })
                .thenAccept(done -> {});
    }

    /** Returns the vcard-temp element, with the avatar as its photo. */
    public CompletionStage<Optional<Element>> vCard(BareJid account) {
        return run(account, transaction -> Optional.ofNullable(AccountVCard.read(transaction, node -> true)));
    }

    /** Replaces the vcard-temp element. An unchanged vCard causes no write. A vCard without a photo removes the avatar. */
    public CompletionStage<Void> setVCard(BareJid account, Element vcard) {
        return write(account, transaction -> AccountVCard.write(transaction, vcard));
    }

    /**
     * Merges the children of {@code vcard} into the stored vcard-temp element. Stored children with the same name are
     * replaced, and all others, including the photo, are kept.
     */
    public CompletionStage<Void> mergeVCard(BareJid account, Element vcard) {
        return write(account, transaction -> {
            Element stored = AccountVCard.read(transaction, node -> true);
            Element.Builder merged = Element.of("vCard", AccountVCard.NAMESPACE);
            vcard.children().forEach(merged::child);
            if (stored != null) {
                stored.children().stream()
                        .filter(child -> vcard.child(child.name(), child.namespace()) == null)
                        .forEach(merged::child);
            }
            AccountVCard.write(transaction, merged.build());
        });
    }

    /** Returns the private XML elements, including the bookmarks in their legacy form. */
    public CompletionStage<List<Element>> privateXml(BareJid account) {
        return run(account, PrivateXml::all);
    }

    /** Stores one private XML element. Legacy bookmarks are added to the native ones. */
    public CompletionStage<Void> putPrivateXml(BareJid account, Element element) {
        return write(account, transaction -> PrivateXml.put(transaction, element, false));
    }

    /** Returns the PEP nodes with their items. */
    public CompletionStage<List<NodeContent>> nodes(BareJid account) {
        return run(account, transaction -> {
            NodeRepository nodes = NodeRepository.personal(transaction);
            List<PubSubNode> all = nodes.nodes(name -> true);
            nodes.loadAllItems();
            return all.stream()
                    .map(node -> new NodeContent(node, nodes.items(nodes.keys(node))))
                    .toList();
        });
    }

    /**
     * Creates or reconfigures a PEP node, and publishes items to it. The node's item limit is raised if the items would not
     * fit. A large node takes several commands; repeating an interrupted call is harmless.
     *
     * @param config the node's configuration, in which unknown fields are ignored, or null for the default
     * @param items oldest first; an unknown time of publication is 0
     */
    public CompletionStage<Void> putNode(
            BareJid account,
            String name,
            @Nullable DataForm config,
            Map<Jid, PubSubAffiliation> affiliations,
            Set<Jid> subscriptions,
            List<PublishedItem> items) {
        CompletionStage<Void> steps = write(account, transaction -> {
            if (items.size() > PubSubLimits.MAX_ITEMS_PER_NODE) {
                throw PubSubErrors.overQuota("a node can have at most " + PubSubLimits.MAX_ITEMS_PER_NODE + " items");
            }
            NodeRepository nodes = NodeRepository.personal(transaction);
            PubSubNode node = Objects.requireNonNullElse(nodes.find(name), nodes.initial(name));
            node = config == null ? node : nodes.configured(node, config);
            if (node.config().number(PubSubOption.MAX_ITEMS, Long.MAX_VALUE) < items.size()) {
                node = node.withConfig(node.config().with(PubSubOption.MAX_ITEMS, "max"));
            }
            nodes.save(node.withMembers(affiliations, subscriptions));
        });
        return steps.thenCompose(done -> putItems(account, name, items));
    }

    /** Publishes items, oldest first, to a PEP node. A missing node is created with the default configuration. */
    public CompletionStage<Void> putItems(BareJid account, String name, List<PublishedItem> items) {
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (List<PublishedItem> batch : batches(items)) {
            steps = steps.thenCompose(done -> write(account, transaction -> publish(transaction, name, batch)));
        }
        return steps;
    }

    private static List<List<PublishedItem>> batches(List<PublishedItem> items) {
        List<List<PublishedItem>> batches = new ArrayList<>();
        long bytes = MAX_BATCH_BYTES;
        for (PublishedItem item : items) {
            if (bytes >= MAX_BATCH_BYTES) {
                batches.add(new ArrayList<>());
                bytes = 0;
            }
            batches.getLast().add(item);
            bytes += ITEM_OVERHEAD_BYTES + String.valueOf(item.payload()).getBytes(StandardCharsets.UTF_8).length;
        }
        return batches;
    }

    private static void publish(AccountPubSubTransaction transaction, String name, List<PublishedItem> items)
            throws StanzaErrorException {
        if (name.equals(PubSubNamespaces.LEGACY_BOOKMARKS)) {
            for (PublishedItem item : items) {
                if (item.payload() != null) {
                    LegacyBookmarks.write(transaction, item.payload(), false);
                }
            }
            return;
        }
        // An export has both forms of a vCard. Publishing the same vCard4 again would discard the vcard-temp element,
        // with the properties that only it can express.
        if (name.equals(PubSubNamespaces.VCARD4)
                && items.size() == 1
                && Objects.equals(items.get(0).payload(), AccountVCard.readVCard4(transaction, node -> true))) {
            return;
        }
        long now = transaction.nowMillis();
        NodeRepository nodes = NodeRepository.personal(transaction);
        nodes.publish(
                nodes.findOrCreate(name),
                items.stream()
                        .map(item -> item.publishedMillis() > 0 && item.publishedMillis() <= now
                                ? item
                                : new PublishedItem(item.id(), item.publisher(), now, item.payload()))
                        .toList());
    }
}

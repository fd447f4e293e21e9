package org.trestle.feature.pubsub.store;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/**
 * Reads and writes, within a transaction, the pubsub nodes that one account has created at one service. For PEP, the
 * service is the account itself. The methods check limits and emit events; their callers check permissions.
 *
 * <p>Each node and each item is one record. An item's key contains its time of publication and its ID, so the order,
 * the IDs and the expiry of the items can be determined from the keys alone.
 *
 * <p>An item that has outlived {@code item_expire} is not returned, and is erased with the next publication.
 */
public final class NodeRepository {
    /**
     * The record key of the account's vcard-temp element, which is stored as the client sent it but without the photo.
     */
    public static final String VCARD_KEY = "vcard";

    /** Separates the parts of a key. XML cannot contain this character. */
    public static final char SEPARATOR = '\u0001';

    private static final String NODES = "node" + SEPARATOR;
    private static final String ITEMS = "item" + SEPARATOR;
    private static final int TIME_DIGITS = 15;

    /** The bytes that an item's element and attributes add to a response, besides its ID. */
    private static final int ITEM_MARKUP_BYTES = 32;

    /**
     * The record key of a stored item, the item ID and publication time that are encoded in that key, and the
     * approximate size of the item in a response.
     */
    public record ItemKey(String key, String id, long publishedMillis, int bytes) {}

    private final AccountPubSubTransaction transaction;
    private final Jid service;
    private final String scope;

    public NodeRepository(AccountPubSubTransaction transaction, Jid service) {
        this.transaction = transaction;
        this.service = service;
        this.scope = (isPersonal() ? "" : service.toString()) + SEPARATOR;
    }

    /** Returns the PEP nodes of the transaction's account. */
    public static NodeRepository personal(AccountPubSubTransaction transaction) {
        return new NodeRepository(transaction, transaction.account());
    }

    public AccountPubSubTransaction transaction() {
        return transaction;
    }

    public Jid service() {
        return service;
    }

    public boolean isPersonal() {
        return service.equals(transaction.account());
    }

    /** Returns whether the node is the account's PEP node with this name. */
    public boolean isPepNode(PubSubNode node, String name) {
        return isPersonal() && node.name().equals(name);
    }

    /** Returns the record key of a node at a publish-subscribe service. */
    static String nodeKey(Jid service, String name) {
        return NODES + service + SEPARATOR + name;
    }

    /** Returns the start of the record keys of that node's items. */
    static String itemPrefix(Jid service, String name) {
        return ITEMS + service + SEPARATOR + name + SEPARATOR;
    }

    private String nodeKey(String name) {
        return NODES + scope + name;
    }

    private String itemPrefix(PubSubNode node) {
        return ITEMS + scope + node.name() + SEPARATOR;
    }

    public @Nullable PubSubNode find(String name) {
        byte[] value = utf8Length(name) > PubSubLimits.MAX_NODE_NAME_BYTES ? null : transaction.get(nodeKey(name));
        return value == null ? null : transaction.decodeNode(name, value);
    }

    public PubSubNode require(String name) throws StanzaErrorException {
        PubSubNode node = find(name);
        if (node == null) {
            throw PubSubErrors.noSuchNode();
        }
        return node;
    }

    /** Returns the nodes whose names match, in the order of their names. */
    public List<PubSubNode> nodes(Predicate<String> filter) {
        int start = nodeKey("").length();
        List<String> names = transaction.list(nodeKey("")).keySet().stream()
                .map(key -> key.substring(start))
                .filter(filter)
                .toList();
        transaction.load(names.stream().map(this::nodeKey).toList());
        return names.stream().map(this::find).filter(Objects::nonNull).toList();
    }

    /**
     * Returns a new pubsub node with this name and the default configuration for that name. This method does not store
     * the node.
     */
    public PubSubNode initial(String name) {
        PubSubConfig config = isPersonal() ? PubSubConfig.ofPepNode(name) : PubSubConfig.SERVICE_DEFAULT;
        return new PubSubNode(
                name, transaction.account(), transaction.nowMillis(), config, Map.of(), Set.of(), Set.of());
    }

    /** Returns the node with this name, and creates it with its initial configuration if necessary. */
    public PubSubNode findOrCreate(String name) throws StanzaErrorException {
        PubSubNode node = find(name);
        return node == null ? save(initial(name)) : node;
    }

    /**
     * Returns the node with the submitted configuration form applied. The item limit of the bookmark node cannot be
     * lowered, because one client could otherwise delete the bookmarks of the account's other clients.
     */
    public PubSubNode configured(PubSubNode node, DataForm form) throws StanzaErrorException {
        PubSubConfig config = node.config().with(form);
        if (isPepNode(node, PubSubNamespaces.BOOKMARKS)) {
            config = config.with(PubSubOption.MAX_ITEMS, "max").with(PubSubOption.PERSIST_ITEMS, "1");
        }
        return node.withConfig(config);
    }

    /** Creates or replaces a node, and deletes the items that its configuration does not allow. */
    public PubSubNode save(PubSubNode node) throws StanzaErrorException {
        if (node.name().isEmpty() || utf8Length(node.name()) > PubSubLimits.MAX_NODE_NAME_BYTES) {
            throw new StanzaErrorException(
                    Condition.NOT_ACCEPTABLE,
                    "a node name must have 1 to " + PubSubLimits.MAX_NODE_NAME_BYTES + " bytes");
        }
        PubSubNode before = find(node.name());
        if (before == null && transaction.list(NODES).size() >= PubSubLimits.MAX_NODES) {
            throw PubSubErrors.of(
                    Condition.POLICY_VIOLATION,
                    "max-nodes-exceeded",
                    "an account can have at most " + PubSubLimits.MAX_NODES + " nodes; delete some first");
        }
        if (Math.max(node.subscriptions().size(), node.affiliations().size()) > PubSubLimits.MAX_SUBSCRIPTIONS) {
            throw PubSubErrors.of(
                    Condition.POLICY_VIOLATION,
                    "too-many-subscriptions",
                    "a node can have at most " + PubSubLimits.MAX_SUBSCRIPTIONS
                            + " subscriptions, and as many affiliations");
        }
        byte[] value = PubSubCodec.encode(node);
        if (value.length > PubSubLimits.MAX_NODE_BYTES) {
            throw PubSubErrors.overQuota("the configuration, affiliations and subscriptions of a node can have at most "
                    + PubSubLimits.MAX_NODE_BYTES / 1024 + " KiB");
        }
        transaction.put(nodeKey(node.name()), value);
        transaction.nodeChanged(service, node.name(), node);
        if (before != null && !before.config().equals(node.config())) {
            // Delete the items that exceed the old configuration's limits before applying the new limits. Otherwise,
            // raising the item lifetime would bring back items that have already expired.
            evict(before);
            evict(node);
            itemsChanged(node, false);
        }
        return node;
    }

    public void delete(PubSubNode node, @Nullable String redirect) {
        transaction.deleteAll(itemPrefix(node));
        transaction.delete(nodeKey(node.name()));
        transaction.nodeChanged(service, node.name(), null);
        itemsChanged(node, true);
        if (node.config().isOn(PubSubOption.NOTIFY_DELETE)) {
            Element target = redirect == null
                    ? null
                    : Element.of("redirect", PubSubNamespaces.EVENT)
                            .attribute("uri", redirect)
                            .build();
            emit(node, PubSubEvent.content("delete", node).child(target).build());
        }
    }

    /** Sends an event to the node's subscribers after the commit. */
    public void emit(PubSubNode node, Element content) {
        transaction.emit(PubSubEvent.of(service, node, content));
    }

    private List<ItemKey> storedKeys(PubSubNode node) {
        int start = itemPrefix(node).length();
        List<ItemKey> keys = new ArrayList<>();
        transaction.list(itemPrefix(node)).forEach((key, bytes) -> {
            String id = key.substring(start + TIME_DIGITS);
            keys.add(new ItemKey(
                    key,
                    id,
                    Long.parseLong(key, start, start + TIME_DIGITS, 10),
                    bytes + utf8Length(id) + ITEM_MARKUP_BYTES));
        });
        return keys;
    }

    /** Returns the keys of the items that have not expired, oldest first. */
    public List<ItemKey> keys(PubSubNode node) {
        return storedKeys(node).stream().filter(key -> !isExpired(node, key)).toList();
    }

    private boolean isExpired(PubSubNode node, ItemKey key) {
        long seconds = node.config().number(PubSubOption.ITEM_EXPIRE, 0);
        return seconds > 0 && transaction.nowMillis() - key.publishedMillis() >= seconds * 1000;
    }

    /** Loads the items of all nodes with few queries, for a caller that is going to read them all. */
    public void loadAllItems() {
        transaction.load(List.copyOf(transaction.list(ITEMS + scope).keySet()));
    }

    /** Reads items. An item that this transaction has deleted is left out. */
    public List<PublishedItem> items(List<ItemKey> keys) {
        transaction.load(keys.stream().map(ItemKey::key).toList());
        List<PublishedItem> items = new ArrayList<>();
        for (ItemKey key : keys) {
            byte[] value = transaction.get(key.key());
            if (value != null) {
                items.add(PubSubCodec.decodeItem(key.id(), key.publishedMillis(), value));
            }
        }
        return items;
    }

    public @Nullable PublishedItem item(PubSubNode node, String id) {
        return first(
                items(keys(node).stream().filter(key -> key.id().equals(id)).toList()));
    }

    public @Nullable PublishedItem lastItem(PubSubNode node) {
        List<ItemKey> keys = keys(node);
        return keys.isEmpty() ? null : first(items(keys.subList(keys.size() - 1, keys.size())));
    }

    private static @Nullable PublishedItem first(List<PublishedItem> items) {
        return items.isEmpty() ? null : items.get(0);
    }

    /** Publishes one item at the current time. */
    public void publish(PubSubNode node, String id, Jid publisher, @Nullable Element payload)
            throws StanzaErrorException {
        publish(node, List.of(new PublishedItem(id, publisher.bare(), transaction.nowMillis(), payload)));
    }

    /** Publishes items in this order. Each replaces the item with its ID, and the oldest items are evicted from a full node. */
    public void publish(PubSubNode node, List<PublishedItem> items) throws StanzaErrorException {
        Map<String, String> keysById = new HashMap<>();
        long time = 0;
        for (ItemKey key : storedKeys(node)) {
            keysById.put(key.id(), key.key());
            time = key.publishedMillis();
        }
        long maxBytes = node.config().number(PubSubOption.MAX_PAYLOAD_SIZE, PubSubLimits.MAX_ITEM_BYTES);
        for (PublishedItem item : items) {
            if (item.id().isEmpty() || utf8Length(item.id()) > PubSubLimits.MAX_ITEM_ID_BYTES) {
                throw new StanzaErrorException(
                        Condition.NOT_ACCEPTABLE,
                        "an item ID must have 1 to " + PubSubLimits.MAX_ITEM_ID_BYTES + " bytes");
            }
            byte[] payload = PubSubCodec.xml(item.payload());
            if (payload.length > maxBytes) {
                throw PubSubErrors.of(
                        Condition.NOT_ACCEPTABLE,
                        "payload-too-big",
                        "a payload of this node can have at most " + maxBytes + " bytes");
            }
            // Each item's time is at least one millisecond after the previous item's, so the order is correct even if
            // the clocks of the cluster nodes differ.
            time = Math.max(time + 1, item.publishedMillis());
            String digits = Long.toString(time);
            String key = itemPrefix(node) + "0".repeat(TIME_DIGITS - digits.length()) + digits + item.id();
            String replaced = keysById.put(item.id(), key);
            if (replaced != null) {
                transaction.delete(replaced);
            }
            transaction.put(key, PubSubCodec.encodeItem(item.publisher(), payload));
            transaction.emit(PubSubEvent.published(service, node, item));
        }
        if (isPepNode(node, PubSubNamespaces.BOOKMARKS)) {
            requireRoomForBookmarks(keys(node));
        }
        evict(node);
        itemsChanged(node, true);
    }

    /**
     * Refuses a new bookmark if the bookmark node is full, instead of evicting the oldest bookmark. The node is also
     * full if the bookmarks would not fit into one response, because clients do not request further pages.
     */
    private static void requireRoomForBookmarks(List<ItemKey> keys) throws StanzaErrorException {
        if (keys.size() > PubSubLimits.MAX_ITEMS_PER_NODE
                || keys.stream().mapToLong(ItemKey::bytes).sum() > PubSubLimits.MAX_RESPONSE_BYTES) {
            throw PubSubErrors.of(
                    Condition.CONFLICT,
                    "node-full",
                    "an account can have at most " + PubSubLimits.MAX_ITEMS_PER_NODE + " bookmarks, of at most "
                            + PubSubLimits.MAX_RESPONSE_BYTES / 1024 + " KiB together; remove some first");
        }
    }

    private void evict(PubSubNode node) {
        long max = node.config().isOn(PubSubOption.PERSIST_ITEMS)
                ? node.config().number(PubSubOption.MAX_ITEMS, PubSubLimits.MAX_ITEMS_PER_NODE)
                : 0;
        List<ItemKey> keys = storedKeys(node);
        for (int i = 0; i < keys.size(); i++) {
            if (keys.size() - i > max || isExpired(node, keys.get(i))) {
                transaction.delete(keys.get(i).key());
            }
        }
    }

    /**
     * Deletes items. A separate notification is sent for each item, because some clients process only the first
     * retraction in an event.
     */
    public void retract(PubSubNode node, List<ItemKey> keys, boolean notify) {
        for (ItemKey key : keys) {
            transaction.delete(key.key());
            if (notify) {
                emit(
                        node,
                        PubSubEvent.content("items", node)
                                .child(Element.of("retract", PubSubNamespaces.EVENT)
                                        .attribute("id", key.id())
                                        .build())
                                .build());
            }
        }
        itemsChanged(node, true);
    }

    public void purge(PubSubNode node) {
        transaction.deleteAll(itemPrefix(node));
        itemsChanged(node, true);
        if (node.config().isOn(PubSubOption.NOTIFY_RETRACT)) {
            emit(node, PubSubEvent.content("purge", node).build());
        }
    }

    /**
     * Updates the data that is derived from a PEP node's items: the avatar hash, the vcard-temp and the legacy
     * bookmarks. {@code edited} is true if items were published or removed, and false if the node's configuration
     * changed.
     */
    private void itemsChanged(PubSubNode node, boolean edited) {
        if (isPepNode(node, PubSubNamespaces.AVATAR_METADATA)) {
            Element info = avatarInfo(lastItem(node));
            transaction.avatarChanged(info == null ? "" : Objects.requireNonNull(info.attribute("id")));
        } else if (edited && isPepNode(node, PubSubNamespaces.VCARD4)) {
            transaction.delete(VCARD_KEY); // Delete the stored vcard-temp, so that it is derived from the new vCard4.
        } else if (edited && isPepNode(node, PubSubNamespaces.BOOKMARKS)) {
            transaction.markBookmarksChanged();
        }
    }

    /** Returns the {@code info} element that describes the image in the avatar data node (XEP-0084 4.2), or null. */
    public static @Nullable Element avatarInfo(@Nullable PublishedItem metadata) {
        Element payload = metadata == null ? null : metadata.payload();
        for (Element info : payload == null ? List.<Element>of() : payload.children()) {
            String id = info.attribute("id");
            if (info.is("info", PubSubNamespaces.AVATAR_METADATA)
                    && info.attribute("url") == null
                    && id != null
                    && id.matches("[0-9a-fA-F]{40}")) {
                return info;
            }
        }
        return null;
    }

    private static int utf8Length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}

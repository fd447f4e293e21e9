package org.trestle.feature.pubsub.protocol;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.bookmarks.LegacyBookmarks;
import org.trestle.feature.pubsub.model.PresenceSubscribers;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Publishes, retracts and retrieves items (XEP-0060 6.5, 7.1 and 7.2), within one transaction. */
record ItemOperations(NodeRepository nodes, PubSubRequest request, PresenceSubscribers contacts) {

    Optional<Element> publish() throws StanzaErrorException {
        PubSubNode node = nodes.find(request.node());
        boolean isNew = node == null;
        if (node == null) {
            if (!request.sender().bare().equals(nodes.transaction().account())) {
                throw PubSubErrors.noSuchNode();
            }
            node = nodes.initial(request.node());
        }
        boolean isLegacyBookmarks = nodes.isPepNode(node, PubSubNamespaces.LEGACY_BOOKMARKS);
        if (!(isLegacyBookmarks ? LegacyBookmarks.node(nodes.transaction()) : node)
                .isWritableBy(request.sender(), contacts)) {
            throw PubSubErrors.forbidden("you may not publish to this node");
        }
        node = withOptions(node, isNew);
        if (isNew) {
            nodes.save(node);
        }
        Element item = item(node);
        Element.Builder published = request.element("publish").attribute("node", node.name());
        if (item == null) {
            nodes.emit(node, PubSubEvent.content("items", node).build());
            return request.response(published);
        }
        String given = item.attribute("id");
        String id = given == null || given.isEmpty() ? request.generatedId() : given;
        Element payload = item.firstChild();
        if (!isLegacyBookmarks) {
            requireMayRemove(node, Set.of(id));
            nodes.publish(node, id, request.sender(), payload);
        } else if (payload != null) {
            LegacyBookmarks.write(nodes.transaction(), payload, true);
        }
        return request.response(
                published.child(request.element("item").attribute("id", id).build()));
    }

    /** Applies the publish options to a new node, or checks them as preconditions of an existing one (XEP-0060 7.1.5). */
    private PubSubNode withOptions(PubSubNode node, boolean isNew) throws StanzaErrorException {
        DataForm options = request.form("publish-options");
        if (options == null) {
            return node;
        }
        for (Field field : options.fields()) {
            if (!field.var().equals(DataForm.FORM_TYPE) && PubSubOption.ofField(field.var()) == null) {
                throw PubSubErrors.of(
                        Condition.CONFLICT,
                        "precondition-not-met",
                        "one of the publish options is not a field of the node's configuration");
            }
        }
        PubSubNode wanted = nodes.configured(node, options);
        for (PubSubOption option : PubSubOption.values()) {
            if (!isNew && !wanted.config().list(option).equals(node.config().list(option))) {
                throw PubSubErrors.of(
                        Condition.CONFLICT,
                        "precondition-not-met",
                        "the node has another value for " + option.field() + "; configure the node first");
            }
        }
        return wanted;
    }

    /**
     * Returns the {@code item} element of a publish request, after checking that it suits the node's configuration
     * (XEP-0060 4.3). Returns null if the node neither stores items nor delivers payloads.
     */
    private @Nullable Element item(PubSubNode node) throws StanzaErrorException {
        List<Element> items = request.children("item");
        boolean hasPayloads = node.config().isOn(PubSubOption.DELIVER_PAYLOADS);
        if (!hasPayloads && !node.config().isOn(PubSubOption.PERSIST_ITEMS)) {
            if (!items.isEmpty()) {
                throw PubSubErrors.of(
                        Condition.BAD_REQUEST, "item-forbidden", "this node neither stores nor delivers items");
            }
            return null;
        }
        if (items.isEmpty()) {
            throw PubSubErrors.of(Condition.BAD_REQUEST, "item-required", "the request must contain an item");
        }
        if (items.size() > 1 || items.get(0).children().size() > 1) {
            throw PubSubErrors.of(
                    Condition.BAD_REQUEST,
                    "invalid-payload",
                    "the request must contain one item with at most one payload element");
        }
        if (hasPayloads && items.get(0).firstChild() == null) {
            throw PubSubErrors.of(Condition.BAD_REQUEST, "payload-required", "the item must contain a payload");
        }
        return items.get(0);
    }

    Optional<Element> retract() throws StanzaErrorException {
        PubSubNode node = nodes.require(request.node());
        if (!node.isWritableBy(request.sender(), contacts)) {
            throw PubSubErrors.forbidden("you may not retract items of this node");
        }
        Set<String> ids = requestedIds();
        if (ids.isEmpty()) {
            throw PubSubErrors.of(Condition.BAD_REQUEST, "item-required", "the request must name an item");
        }
        List<NodeRepository.ItemKey> keys =
                nodes.keys(node).stream().filter(key -> ids.contains(key.id())).toList();
        if (keys.size() < ids.size()) {
            throw new StanzaErrorException(Condition.ITEM_NOT_FOUND, "the node has no item with this ID");
        }
        requireMayRemove(node, ids);
        String notify = request.action().attribute("notify");
        nodes.retract(
                node,
                keys,
                "true".equals(notify) || "1".equals(notify) || node.config().isOn(PubSubOption.NOTIFY_RETRACT));
        return Optional.empty();
    }

    /** Only owners and publishers may replace or retract the items of others. */
    private void requireMayRemove(PubSubNode node, Set<String> ids) throws StanzaErrorException {
        PubSubAffiliation affiliation = node.affiliation(request.sender());
        if (affiliation == PubSubAffiliation.OWNER || affiliation == PubSubAffiliation.PUBLISHER) {
            return;
        }
        for (PublishedItem item : nodes.items(
                nodes.keys(node).stream().filter(key -> ids.contains(key.id())).toList())) {
            if (!item.publisher().equals(request.sender().bare())) {
                throw PubSubErrors.forbidden("you may replace or retract only your own items");
            }
        }
    }

    private Set<String> requestedIds() throws StanzaErrorException {
        Set<String> ids = new HashSet<>();
        for (Element item : request.children("item")) {
            String id = item.attribute("id");
            if (id == null) {
                throw PubSubErrors.of(Condition.BAD_REQUEST, "item-required", "each item must have an ID");
            }
            ids.add(id);
        }
        return ids;
    }

    /**
     * Returns the requested items, oldest first. If they do not all fit into one response, the response contains only
     * some of them and an RSM element (XEP-0059) that shows this.
     */
    Optional<Element> retrieve() throws StanzaErrorException {
        Element.Builder items = request.element("items").attribute("node", request.node());
        if (nodes.isPersonal()
                && request.node().equals(PubSubNamespaces.LEGACY_BOOKMARKS)
                && request.sender().bare().equals(nodes.service())) {
            PubSubNode legacy = LegacyBookmarks.node(nodes.transaction());
            return request.response(items.child(
                    LegacyBookmarks.item(nodes.transaction()).element(PubSubNamespaces.PUBSUB, legacy, true)));
        }
        PubSubNode node = nodes.require(request.node());
        node.requireReadableBy(request.sender(), contacts);
        Set<String> ids = requestedIds();
        List<NodeRepository.ItemKey> keys = nodes.keys(node).stream()
                .filter(key -> ids.isEmpty() || ids.contains(key.id()))
                .toList();
        keys = keys.subList(Math.max(0, keys.size() - maxItems()), keys.size());
        boolean isPaged = request.pubsub().child("set", ResultSetPage.NAMESPACE) != null;
        ResultSetPage<NodeRepository.ItemKey> page = fitted(
                isPaged
                        ? ResultSetPage.of(request.pubsub(), keys, key -> true, NodeRepository.ItemKey::id)
                        : new ResultSetPage<>(keys, NodeRepository.ItemKey::id, 0, keys.size(), true));
        nodes.items(page.items()).forEach(item -> items.child(item.element(PubSubNamespaces.PUBSUB, node, true)));
        return Optional.of(request.element("pubsub")
                .child(items.build())
                .child(isPaged || page.items().size() < keys.size() ? page.set() : null)
                .build());
    }

    private static ResultSetPage<NodeRepository.ItemKey> fitted(ResultSetPage<NodeRepository.ItemKey> page) {
        List<NodeRepository.ItemKey> keys = page.items();
        long bytes = 0;
        for (int count = 0; count < keys.size(); count++) {
            bytes +=
                    keys.get(page.backwards() ? keys.size() - 1 - count : count).bytes();
            if (bytes > PubSubLimits.MAX_RESPONSE_BYTES) {
                return page.atMost(count);
            }
        }
        return page;
    }

    private int maxItems() throws StanzaErrorException {
        String text = request.action().attribute("max_items");
        if (text != null && !text.matches("[0-9]{1,18}")) {
            throw PubSubErrors.badRequest("max_items must be a whole number");
        }
        return text == null ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, Long.parseLong(text));
    }
}

package org.trestle.feature.pubsub.bookmarks;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubCodec;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/**
 * Converts between an account's native bookmarks (XEP-0402) and the legacy {@code storage} element (XEP-0048), for both
 * reads and writes. Children of that element other than {@code conference}, such as bookmarked URLs, are stored
 * separately.
 */
public final class LegacyBookmarks {
    private static final String LEGACY = PubSubNamespaces.LEGACY_BOOKMARKS;
    private static final String NATIVE = PubSubNamespaces.BOOKMARKS;
    private static final String OTHER_CHILDREN_KEY = "legacy-bookmarks";
    /** The extension of a native bookmark that holds the elements which a client has added to the legacy form. */
    private static final String OWN_ELEMENTS = "urn:trestle:bookmarks:0";

    private LegacyBookmarks() {}

    /** Returns the {@code storage} element, which is empty if the account has no bookmarks. */
    public static Element read(AccountPubSubTransaction transaction) {
        Element.Builder storage = Element.of("storage", LEGACY);
        for (PublishedItem item : nativeItems(NodeRepository.personal(transaction))) {
            Element conference = item.payload();
            if (conference != null && conference.is("conference", NATIVE)) {
                Element.Builder legacy = convert(conference, LEGACY).attribute("jid", item.id());
                ownElements(conference).forEach(legacy::child);
                storage.child(legacy.build());
            }
        }
        otherChildren(transaction).forEach(storage::child);
        return storage.build();
    }

    /**
     * Returns the stored children of the legacy {@code storage} element, such as URL bookmarks, that native bookmarks
     * (XEP-0402) cannot represent.
     */
    public static List<Element> otherChildren(AccountPubSubTransaction transaction) {
        byte[] others = transaction.get(OTHER_CHILDREN_KEY);
        return others == null ? List.of() : PubSubCodec.decodeElement(others).children();
    }

    /** Returns the bookmarks as the only item of the PEP node {@code storage:bookmarks}. */
    public static PublishedItem item(AccountPubSubTransaction transaction) {
        return new PublishedItem("current", transaction.account(), transaction.nowMillis(), read(transaction));
    }

    /**
     * Returns the legacy PEP node {@code storage:bookmarks} with its default configuration, under which only the
     * account itself may read it. Any stored configuration is ignored, because the content comes from the native
     * bookmark node and must not be exposed under different access rules.
     */
    public static PubSubNode node(AccountPubSubTransaction transaction) {
        return NodeRepository.personal(transaction).initial(LEGACY);
    }

    /** Notifies the clients that use the legacy PEP node if the transaction has changed the bookmarks. */
    public static void notifyIfChanged(AccountPubSubTransaction transaction) {
        if (transaction.hasChangedBookmarks()) {
            transaction.emit(PubSubEvent.published(transaction.account(), node(transaction), item(transaction)));
        }
    }

    private static List<PublishedItem> nativeItems(NodeRepository nodes) {
        PubSubNode node = nodes.find(NATIVE);
        return node == null ? List.of() : nodes.items(nodes.keys(node));
    }

    /**
     * Stores the bookmarks of a {@code storage} element. Unchanged bookmarks are not published again, and changed ones keep
     * their {@code extensions}, which the legacy format lacks.
     *
     * @param replace whether bookmarks that the element does not contain are deleted
     */
    public static void write(AccountPubSubTransaction transaction, Element storage, boolean replace)
            throws StanzaErrorException {
        if (!storage.is("storage", LEGACY)) {
            throw PubSubErrors.of(
                    Condition.BAD_REQUEST,
                    "invalid-payload",
                    "legacy bookmarks must be a storage element in " + LEGACY);
        }
        NodeRepository nodes = NodeRepository.personal(transaction);
        Map<String, Element> existing = new HashMap<>();
        for (PublishedItem item : nativeItems(nodes)) {
            if (item.payload() != null && item.payload().is("conference", NATIVE)) {
                existing.put(item.id(), item.payload());
            }
        }
        Set<String> listed = new HashSet<>();
        List<PublishedItem> changed = new ArrayList<>();
        Element.Builder others = Element.of("storage", LEGACY);
        for (Element child : storage.children()) {
            String address = child.attribute("jid");
            Jid room = child.is("conference", LEGACY) && address != null ? Jid.parse(address) : null;
            if (room == null || address == null) {
                others.child(child);
                continue;
            }
            String id = existing.containsKey(address) ? address : room.bare().toString();
            Element before = existing.get(id);
            Element.Builder after = convert(child, NATIVE);
            List<Element> own = child.children().stream()
                    .filter(each -> !each.is("nick", LEGACY) && !each.is("password", LEGACY))
                    .toList();
            if (listed.add(id)
                    && (before == null
                            || !convert(before, NATIVE).build().equals(after.build())
                            || !ownElements(before).equals(own))) {
                after.child(extensions(before, own));
                changed.add(new PublishedItem(id, transaction.account(), transaction.nowMillis(), after.build()));
            }
        }
        PubSubNode node = nodes.findOrCreate(NATIVE);
        if (replace) {
            nodes.retract(
                    node,
                    nodes.keys(node).stream()
                            .filter(key -> existing.containsKey(key.id()) && !listed.contains(key.id()))
                            .toList(),
                    true);
        }
        nodes.publish(node, changed);
        if (!others.build().content().isEmpty()) {
            transaction.put(OTHER_CHILDREN_KEY, PubSubCodec.encodeElement(others.build()));
        } else if (replace) {
            transaction.delete(OTHER_CHILDREN_KEY);
        }
    }

    private static List<Element> ownElements(Element nativeBookmark) {
        Element extensions = nativeBookmark.child("extensions", NATIVE);
        Element own = extensions == null ? null : extensions.child("legacy", OWN_ELEMENTS);
        return own == null ? List.of() : own.children();
    }

    /** Returns the extensions of a native bookmark with the legacy client's elements replaced, or null if there are none. */
    private static @Nullable Element extensions(@Nullable Element nativeBookmark, List<Element> own) {
        Element before = nativeBookmark == null ? null : nativeBookmark.child("extensions", NATIVE);
        Element.Builder extensions = Element.of("extensions", NATIVE);
        if (before != null) {
            before.children().stream()
                    .filter(each -> !each.is("legacy", OWN_ELEMENTS))
                    .forEach(extensions::child);
        }
        if (!own.isEmpty()) {
            Element.Builder legacy = Element.of("legacy", OWN_ELEMENTS);
            own.forEach(legacy::child);
            extensions.child(legacy.build());
        }
        Element after = extensions.build();
        return after.children().isEmpty() ? null : after;
    }

    /**
     * Converts a bookmark between the legacy and the native format: copies the fields that both have into a
     * {@code conference} element in the given namespace.
     */
    private static Element.Builder convert(Element conference, String namespace) {
        String autojoin = conference.attribute("autojoin");
        Element.Builder converted = Element.of("conference", namespace)
                .attribute("name", conference.attribute("name"))
                .attribute("autojoin", "true".equals(autojoin) || "1".equals(autojoin) ? "true" : "false");
        for (String name : List.of("nick", "password")) {
            Element child = conference.child(name, conference.namespace());
            if (child != null) {
                converted.child(name, child.text());
            }
        }
        return converted;
    }
}

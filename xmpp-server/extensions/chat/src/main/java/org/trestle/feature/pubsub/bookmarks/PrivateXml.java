package org.trestle.feature.pubsub.bookmarks;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubCodec;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** The private XML storage of an account (XEP-0049), which holds one element for each name and namespace. */
public final class PrivateXml {
    public static final String NAMESPACE = "jabber:iq:private";

    private static final String PREFIX = "private" + NodeRepository.SEPARATOR;
    private static final int MAX_NAME_BYTES = 512;

    private PrivateXml() {}

    /** Answers an IQ get with the requested private XML element, or with an empty element if none is stored. */
    public static Element get(AccountPubSubTransaction transaction, Element query) throws StanzaErrorException {
        if (query.children().size() != 1) {
            throw new StanzaErrorException(Condition.NOT_ACCEPTABLE, "the query must contain exactly one element");
        }
        Element wanted = query.children().get(0);
        Element stored;
        if (isBookmarks(wanted)) {
            stored = LegacyBookmarks.read(transaction);
        } else {
            byte[] value = transaction.get(key(wanted));
            stored = value == null
                    ? Element.of(wanted.name(), wanted.namespace()).build()
                    : PubSubCodec.decodeElement(value);
        }
        return Element.of("query", NAMESPACE).child(stored).build();
    }

    /** Handles an IQ set by storing each child of {@code query} as private XML. */
    public static void set(AccountPubSubTransaction transaction, Element query) throws StanzaErrorException {
        if (query.children().isEmpty()) {
            throw new StanzaErrorException(Condition.NOT_ACCEPTABLE, "the query must contain an element to store");
        }
        for (Element element : query.children()) {
            put(transaction, element, true);
        }
    }

    /**
     * Stores one element. An empty element deletes the stored one.
     *
     * @param replaceBookmarks whether a bookmark element replaces the account's bookmarks instead of adding to them
     */
    public static void put(AccountPubSubTransaction transaction, Element element, boolean replaceBookmarks)
            throws StanzaErrorException {
        if (isBookmarks(element)) {
            LegacyBookmarks.write(transaction, element, replaceBookmarks);
        } else if (element.content().isEmpty() && element.attributes().isEmpty()) {
            transaction.delete(key(element));
        } else {
            transaction.put(key(element), PubSubCodec.encodeElement(element));
        }
    }

    /** Returns all stored elements, including the bookmarks if there are any. */
    public static List<Element> all(AccountPubSubTransaction transaction) {
        List<String> keys = List.copyOf(transaction.list(PREFIX).keySet());
        transaction.load(keys);
        Element bookmarks = LegacyBookmarks.read(transaction);
        List<Element> all = new ArrayList<>(bookmarks.content().isEmpty() ? List.of() : List.of(bookmarks));
        for (String key : keys) {
            byte[] value = transaction.get(key);
            if (value != null) {
                all.add(PubSubCodec.decodeElement(value));
            }
        }
        return all;
    }

    private static boolean isBookmarks(Element element) {
        return element.is("storage", PubSubNamespaces.LEGACY_BOOKMARKS);
    }

    private static String key(Element element) throws StanzaErrorException {
        String namespace = element.namespace();
        if (namespace.isEmpty() || namespace.equals(NAMESPACE)) {
            throw new StanzaErrorException(
                    Condition.NOT_ACCEPTABLE, "a private element must have a namespace of its own");
        }
        String name = namespace + NodeRepository.SEPARATOR + element.name();
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw new StanzaErrorException(
                    Condition.NOT_ACCEPTABLE,
                    "the name and namespace of a private element can have at most " + MAX_NAME_BYTES + " bytes");
        }
        return PREFIX + name;
    }
}

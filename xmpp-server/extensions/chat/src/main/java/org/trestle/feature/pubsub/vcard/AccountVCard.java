package org.trestle.feature.pubsub.vcard;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubCodec;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;

/**
 * Presents an account's profile as a vcard-temp (XEP-0054). The photo is stored only in the PEP avatar nodes
 * (XEP-0398), and the other properties are also published to the PEP node for vCard4 (XEP-0292). The access rules of
 * these PEP nodes therefore also apply to the vcard-temp.
 */
public final class AccountVCard {
    public static final String NAMESPACE = VCardConverter.TEMP;
    public static final String VCARD4_NAMESPACE = VCardConverter.V4;

    private static final String ITEM_ID = "current";

    private AccountVCard() {}

    /**
     * Returns the account's vcard-temp, or null if nothing in it is readable. The photo and the other properties are
     * each included only if {@code isReadable} accepts the PEP node that stores them.
     */
    public static @Nullable Element read(AccountPubSubTransaction transaction, Predicate<PubSubNode> isReadable) {
        Element properties = properties(transaction, isReadable);
        Element photo = photo(NodeRepository.personal(transaction), isReadable);
        if (photo == null) {
            return properties;
        }
        List<ElementContent> content = new ArrayList<>(properties == null ? List.of() : properties.content());
        content.add(photo);
        return new Element(NAMESPACE, "vCard", properties == null ? List.of() : properties.attributes(), content);
    }

    private static @Nullable Element properties(
            AccountPubSubTransaction transaction, Predicate<PubSubNode> isReadable) {
        PubSubNode node = NodeRepository.personal(transaction).find(PubSubNamespaces.VCARD4);
        if (node == null || !isReadable.test(node)) {
            return null;
        }
        byte[] original = transaction.get(NodeRepository.VCARD_KEY);
        if (original != null) {
            return PubSubCodec.decodeElement(original);
        }
        Element vcard4 = readVCard4(transaction, isReadable);
        return vcard4 == null ? null : VCardConverter.toTemp(vcard4);
    }

    /** Returns the vCard4, or null if there is none or its node is not readable. */
    public static @Nullable Element readVCard4(AccountPubSubTransaction transaction, Predicate<PubSubNode> isReadable) {
        NodeRepository nodes = NodeRepository.personal(transaction);
        PubSubNode node = nodes.find(PubSubNamespaces.VCARD4);
        PublishedItem item = node == null || !isReadable.test(node) ? null : nodes.lastItem(node);
        Element payload = item == null ? null : item.payload();
        return payload != null && payload.is("vcard", VCARD4_NAMESPACE) ? payload : null;
    }

    private static @Nullable Element photo(NodeRepository nodes, Predicate<PubSubNode> isReadable) {
        PubSubNode metadata = nodes.find(PubSubNamespaces.AVATAR_METADATA);
        PubSubNode data = metadata == null ? null : nodes.find(PubSubNamespaces.AVATAR_DATA);
        if (metadata == null || data == null || !isReadable.test(metadata) || !isReadable.test(data)) {
            return null;
        }
        Element info = NodeRepository.avatarInfo(nodes.lastItem(metadata));
        PublishedItem image = info == null ? null : nodes.item(data, Objects.requireNonNull(info.attribute("id")));
        if (info == null || image == null || image.payload() == null) {
            return null;
        }
        return Element.of("PHOTO", NAMESPACE)
                .child("TYPE", Objects.requireNonNullElse(info.attribute("type"), "image/png"))
                .child("BINVAL", image.payload().text())
                .build();
    }

    /** Replaces the vCard. A vCard without an embedded photo removes the avatar. */
    public static void write(AccountPubSubTransaction transaction, Element vcard) throws StanzaErrorException {
        Element.Builder rest = Element.of("vCard", NAMESPACE);
        vcard.attributes().forEach(rest::attribute);
        Element photo = null;
        for (Element child : vcard.children()) {
            if (!child.is("PHOTO", NAMESPACE) || child.child("EXTVAL", NAMESPACE) != null) {
                rest.child(child);
            } else if (photo == null && !VCardConverter.text(child, "BINVAL").isEmpty()) {
                photo = child;
            }
        }
        Element properties = rest.build();
        // Rewrite the vCard4 only if something other than the photo has changed. Rewriting it loses the vCard4
        // properties that vcard-temp cannot express.
        if (!properties.equals(properties(transaction, node -> true))) {
            writeVCard4(transaction, VCardConverter.toVCard4(properties));
            transaction.put(NodeRepository.VCARD_KEY, PubSubCodec.encodeElement(properties));
        }
        writeAvatar(NodeRepository.personal(transaction), photo);
    }

    public static void writeVCard4(AccountPubSubTransaction transaction, Element vcard4) throws StanzaErrorException {
        NodeRepository nodes = NodeRepository.personal(transaction);
        nodes.publish(publicNode(nodes, PubSubNamespaces.VCARD4), ITEM_ID, transaction.account(), vcard4);
    }

    /**
     * Returns the PEP node with this name, and creates it if necessary. A new node gets the access model "open",
     * because a vcard-temp is public (XEP-0054 6). An existing node keeps its access model.
     */
    private static PubSubNode publicNode(NodeRepository nodes, String name) throws StanzaErrorException {
        PubSubNode node = nodes.find(name);
        PubSubNode initial = nodes.initial(name);
        return node != null
                ? node
                : nodes.save(initial.withConfig(initial.config().with(PubSubOption.ACCESS_MODEL, "open")));
    }

    private static void writeAvatar(NodeRepository nodes, @Nullable Element photo) throws StanzaErrorException {
        Jid account = nodes.service();
        PubSubNode metadata = nodes.find(PubSubNamespaces.AVATAR_METADATA);
        PubSubNode data = nodes.find(PubSubNamespaces.AVATAR_DATA);
        Element info = metadata == null ? null : NodeRepository.avatarInfo(nodes.lastItem(metadata));
        if (photo == null) {
            if (metadata != null && info != null) {
                nodes.publish(
                        metadata,
                        ITEM_ID,
                        account,
                        Element.of("metadata", PubSubNamespaces.AVATAR_METADATA).build());
                if (data != null) {
                    nodes.retract(data, nodes.keys(data), false);
                }
            }
            return;
        }
        byte[] image = decode(VCardConverter.text(photo, "BINVAL"));
        String hash = Digests.sha1Hex(image);
        if (info != null
                && hash.equals(info.attribute("id"))
                && data != null
                && nodes.keys(data).stream().anyMatch(key -> key.id().equals(hash))) {
            return;
        }
        String type = VCardConverter.text(photo, "TYPE");
        nodes.publish(
                publicNode(nodes, PubSubNamespaces.AVATAR_DATA),
                hash,
                account,
                Element.of("data", PubSubNamespaces.AVATAR_DATA)
                        .text(Base64.getEncoder().encodeToString(image))
                        .build());
        Element described = Element.of("info", PubSubNamespaces.AVATAR_METADATA)
                .attribute("id", hash)
                .attribute("bytes", Integer.toString(image.length))
                .attribute("type", type.isEmpty() ? guessType(image) : type)
                .build();
        nodes.publish(
                publicNode(nodes, PubSubNamespaces.AVATAR_METADATA),
                hash,
                account,
                Element.of("metadata", PubSubNamespaces.AVATAR_METADATA)
                        .child(described)
                        .build());
    }

    private static String guessType(byte[] image) {
        return image.length > 1 && image[0] == (byte) 0xFF && image[1] == (byte) 0xD8 ? "image/jpeg" : "image/png";
    }

    private static byte[] decode(String base64) throws StanzaErrorException {
        try {
            return Base64.getDecoder().decode(base64.replaceAll("\\s+", ""));
        } catch (IllegalArgumentException invalid) {
            throw PubSubErrors.badRequest("the BINVAL of the photo is not valid Base64");
        }
    }
}

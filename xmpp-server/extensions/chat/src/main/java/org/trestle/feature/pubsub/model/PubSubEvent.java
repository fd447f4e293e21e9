package org.trestle.feature.pubsub.model;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * A notification that is sent once the transaction that caused it has been committed.
 *
 * @param service the account of a PEP node, or the domain of the service
 * @param node the node, whose subscriptions and access rules select the recipients
 * @param content the child of the {@code event} element
 * @param brief {@code content} without the item payloads
 * @param recipient the only recipient, or null to notify all subscribers
 * @param delayedMillis the time of publication if the event carries a previously published item, and otherwise 0
 * @param publisher the publisher of the item that the event carries, or null if it carries none
 */
public record PubSubEvent(
        Jid service,
        PubSubNode node,
        Element content,
        Element brief,
        @Nullable Jid recipient,
        long delayedMillis,
        @Nullable Jid publisher) {

    /** Creates an event that is sent to all subscribers of the node and contains no item payloads. */
    public static PubSubEvent of(Jid service, PubSubNode node, Element content) {
        return new PubSubEvent(service, node, content, content, null, 0, null);
    }

    /**
     * Returns a builder for an element with this name, such as {@code items}, to put inside an {@code event} element.
     * Its {@code node} attribute is already set.
     */
    public static Element.Builder content(String name, PubSubNode node) {
        return Element.of(name, PubSubNamespaces.EVENT).attribute("node", node.name());
    }

    public static PubSubEvent published(Jid service, PubSubNode node, PublishedItem item) {
        boolean withPayload = node.config().isOn(PubSubOption.DELIVER_PAYLOADS);
        return new PubSubEvent(
                service,
                node,
                content("items", node)
                        .child(item.element(PubSubNamespaces.EVENT, node, withPayload))
                        .build(),
                content("items", node)
                        .child(item.element(PubSubNamespaces.EVENT, node, false))
                        .build(),
                null,
                0,
                item.publisher());
    }

    /** Creates the event that sends the last published item to a new subscriber or resource (XEP-0060 6.1.7). */
    public static PubSubEvent lastItem(Jid service, PubSubNode node, PublishedItem item, Jid recipient) {
        PubSubEvent event = published(service, node, item);
        return new PubSubEvent(
                service, node, event.content, event.brief, recipient, item.publishedMillis(), item.publisher());
    }

    public PubSubEvent onlyTo(Jid only) {
        return new PubSubEvent(service, node, content, brief, only, delayedMillis, publisher);
    }
}

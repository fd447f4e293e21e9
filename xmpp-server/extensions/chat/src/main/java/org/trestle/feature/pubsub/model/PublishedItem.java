package org.trestle.feature.pubsub.model;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * An item of a node.
 *
 * @param publisher the bare JID of the publisher
 * @param publishedMillis the time of publication, in milliseconds since the epoch
 * @param payload null for an item of a node that only sends notifications
 */
public record PublishedItem(
        String id,
        Jid publisher,
        long publishedMillis,
        @Nullable Element payload) {
    /** Returns the {@code item} element in the namespace of a response or of an event. */
    public Element element(String namespace, PubSubNode node, boolean withPayload) {
        boolean namesPublisher = node.config().text(PubSubOption.ITEMREPLY).equals("publisher");
        return Element.of("item", namespace)
                .attribute("id", id)
                .attribute("publisher", namesPublisher ? publisher.toString() : null)
                .child(withPayload ? payload : null)
                .build();
    }
}

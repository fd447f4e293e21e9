package org.trestle.feature.pubsub.protocol;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.trestle.base.budget.ObjectShare;
import org.trestle.base.budget.PrincipalClass;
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
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Subscribes, unsubscribes, and lists an entity's own subscriptions and affiliations (XEP-0060 5.6, 5.7, 6.1 and 6.2). */
record SubscriberOperations(NodeRepository nodes, PubSubRequest request, PresenceSubscribers contacts) {

    /**
     * Subscribes a JID to a node. A JID has at most one subscription per node, so subscribing again changes nothing.
     */
    Optional<Element> subscribe(PrincipalClass sender) throws StanzaErrorException {
        Jid subscriber = PubSubRequest.jid(request.action());
        if (!subscriber.bare().equals(request.sender().bare())) {
            throw PubSubErrors.of(Condition.BAD_REQUEST, "invalid-jid", "you can subscribe only your own JID");
        }
        PubSubNode node = nodes.require(request.node());
        node.requireReadableBy(subscriber, contacts);
        if (!node.config().isOn(PubSubOption.SUBSCRIBE)) {
            throw PubSubErrors.unsupported("subscribe");
        }
        Set<Jid> subscriptions = new LinkedHashSet<>(node.subscriptions());
        if (subscriptions.add(subscriber)) {
            if (node.subscriptionsOf(subscriber).size() >= PubSubLimits.MAX_SUBSCRIPTIONS_PER_USER) {
                throw PubSubErrors.of(
                        Condition.POLICY_VIOLATION,
                        "too-many-subscriptions",
                        "a user can have at most " + PubSubLimits.MAX_SUBSCRIPTIONS_PER_USER
                                + " subscriptions to a node; unsubscribe unused resources");
            }
            if (sender.hasFreeIdentities()
                    && node.affiliation(subscriber) == PubSubAffiliation.NONE
                    && !ObjectShare.admits(
                            subscriber.domain(),
                            subscriptions,
                            Jid::domain,
                            jid -> jid.toString().getBytes(StandardCharsets.UTF_8).length,
                            PubSubLimits.MAX_SUBSCRIPTIONS,
                            PubSubLimits.MAX_NODE_BYTES)) {
                throw PubSubErrors.of(Condition.POLICY_VIOLATION, "too-many-subscriptions", ObjectShare.REFUSAL);
            }
            node = nodes.save(node.withMembers(node.affiliations(), subscriptions));
            notifyOwners(node, subscriber, "subscribed");
        }
        boolean sendsLast =
                !node.config().text(PubSubOption.SEND_LAST_PUBLISHED_ITEM).equals("never")
                        && node.config().isOn(PubSubOption.DELIVER_NOTIFICATIONS);
        PublishedItem last = sendsLast ? nodes.lastItem(node) : null;
        if (last != null) {
            nodes.transaction().emit(PubSubEvent.lastItem(nodes.service(), node, last, subscriber));
        }
        return request.response(subscription(PubSubNamespaces.PUBSUB, node, subscriber, "subscribed"));
    }

    Optional<Element> unsubscribe() throws StanzaErrorException {
        Jid subscriber = PubSubRequest.jid(request.action());
        if (!subscriber.bare().equals(request.sender().bare())) {
            throw PubSubErrors.forbidden("you can unsubscribe only your own JID");
        }
        PubSubNode node = nodes.require(request.node());
        Set<Jid> subscriptions = new LinkedHashSet<>(node.subscriptions());
        if (!subscriptions.remove(subscriber)) {
            throw new StanzaErrorException(new StanzaError(
                    StanzaError.Type.CANCEL,
                    Condition.UNEXPECTED_REQUEST,
                    "this JID is not subscribed to the node",
                    Element.of("not-subscribed", PubSubNamespaces.ERRORS).build()));
        }
        notifyOwners(nodes.save(node.withMembers(node.affiliations(), subscriptions)), subscriber, "none");
        return request.response(subscription(PubSubNamespaces.PUBSUB, node, subscriber, "none"));
    }

    private void notifyOwners(PubSubNode node, Jid subscriber, String state) {
        if (node.config().isOn(PubSubOption.NOTIFY_SUB)) {
            PubSubEvent event = PubSubEvent.of(
                    nodes.service(),
                    node,
                    subscription(PubSubNamespaces.EVENT, node, subscriber, state)
                            .build());
            node.allAffiliations().forEach((jid, affiliation) -> {
                if (affiliation == PubSubAffiliation.OWNER) {
                    nodes.transaction().emit(event.onlyTo(jid));
                }
            });
        }
    }

    static Element.Builder subscription(String namespace, PubSubNode node, Jid subscriber, String state) {
        return Element.of("subscription", namespace)
                .attribute("node", node.name())
                .attribute("jid", subscriber.toString())
                .attribute("subscription", state);
    }

    /**
     * Returns the sender's subscriptions or affiliations, whichever the request asks for. Only the pubsub nodes that
     * the transaction's account has created are searched.
     */
    List<Element> ownEntries() {
        String only = request.optionalNode();
        Jid sender = request.sender();
        List<Element> entries = new ArrayList<>();
        for (PubSubNode node : nodes.nodes(name -> only == null || name.equals(only))) {
            if (request.action().name().equals("subscriptions")) {
                node.subscriptionsOf(sender)
                        .forEach(each -> entries.add(subscription(PubSubNamespaces.PUBSUB, node, each, "subscribed")
                                .build()));
            } else if (node.affiliation(sender) != PubSubAffiliation.NONE) {
                entries.add(request.element("affiliation")
                        .attribute("node", node.name())
                        .attribute("affiliation", node.affiliation(sender).text())
                        .build());
            }
        }
        return entries;
    }

    static Optional<Element> listing(PubSubRequest request, List<Element> entries) {
        Element.Builder list = request.element(request.action().name()).attribute("node", request.optionalNode());
        entries.forEach(list::child);
        return request.response(list);
    }
}

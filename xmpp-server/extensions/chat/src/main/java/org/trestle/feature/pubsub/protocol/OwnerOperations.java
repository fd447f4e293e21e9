package org.trestle.feature.pubsub.protocol;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.trestle.feature.pubsub.model.PresenceSubscribers;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Creates, configures, purges and deletes nodes, and manages their subscriptions and affiliations (XEP-0060 8). */
record OwnerOperations(NodeRepository nodes, PubSubRequest request, PresenceSubscribers contacts) {

    private PubSubNode ownNode() throws StanzaErrorException {
        PubSubNode node = nodes.require(request.node());
        node.requireOwner(request.sender());
        return node;
    }

    Optional<Element> create() throws StanzaErrorException {
        if (!request.sender().bare().equals(nodes.transaction().account())) {
            throw PubSubErrors.forbidden("only the account itself may create its nodes");
        }
        String name = request.newNode();
        if (nodes.find(name) != null) {
            throw new StanzaErrorException(Condition.CONFLICT, "a node with this name exists already");
        }
        DataForm form = request.form("configure");
        nodes.save(form == null ? nodes.initial(name) : nodes.configured(nodes.initial(name), form));
        return request.response(request.element("create").attribute("node", name));
    }

    static Optional<Element> defaults(PubSubRequest request, PubSubConfig config) throws StanzaErrorException {
        if ("collection".equals(request.action().attribute("type"))) {
            throw PubSubErrors.unsupported("collections");
        }
        return request.response(request.element("default")
                .child(config.form(DataForm.Type.FORM, List.of()).element()));
    }

    Optional<Element> configuration() throws StanzaErrorException {
        PubSubNode node = ownNode();
        // Offer the creator's roster groups as choices only to the creator. Group names are private, so other owners of
        // the node must not see them.
        List<String> groups = request.sender().bare().equals(node.creator())
                ? contacts.groups().values().stream().flatMap(List::stream).toList()
                : List.of();
        return request.response(request.element("configure")
                .attribute("node", node.name())
                .child(node.config().form(DataForm.Type.FORM, groups).element()));
    }

    Optional<Element> configure() throws StanzaErrorException {
        PubSubNode before = ownNode();
        DataForm form = request.form("configure");
        if (form == null) {
            throw PubSubErrors.badRequest("the request must contain the configuration form");
        }
        if (form.type() == DataForm.Type.CANCEL) {
            return Optional.empty();
        }
        PubSubNode node = nodes.save(withoutUnauthorized(nodes.configured(before, form)));
        if (node.config().isOn(PubSubOption.NOTIFY_CONFIG) && !node.config().equals(before.config())) {
            PubSubConfig shown = node.config().without(PubSubOption.ROSTER_GROUPS_ALLOWED);
            boolean withForm = node.config().isOn(PubSubOption.DELIVER_PAYLOADS);
            nodes.emit(
                    node,
                    PubSubEvent.content("configuration", node)
                            .child(
                                    withForm
                                            ? shown.form(DataForm.Type.RESULT, List.of())
                                                    .element()
                                            : null)
                            .build());
        }
        return Optional.empty();
    }

    /**
     * Cancels the subscriptions of the entities that are no longer allowed to read the node, and notifies these
     * entities (XEP-0060 8.8.4).
     */
    private PubSubNode withoutUnauthorized(PubSubNode node) {
        Set<Jid> remaining = new LinkedHashSet<>();
        for (Jid subscriber : node.subscriptions()) {
            if (node.isReadableBy(subscriber, contacts)) {
                remaining.add(subscriber);
            } else {
                notifySubscriber(node, subscriber, "none");
            }
        }
        return node.withMembers(node.affiliations(), remaining);
    }

    private void notifySubscriber(PubSubNode node, Jid subscriber, String state) {
        Element change = SubscriberOperations.subscription(PubSubNamespaces.EVENT, node, subscriber, state)
                .build();
        nodes.transaction().emit(PubSubEvent.of(nodes.service(), node, change).onlyTo(subscriber));
    }

    Optional<Element> delete() throws StanzaErrorException {
        Element redirect = request.action().child("redirect", PubSubNamespaces.OWNER);
        nodes.delete(ownNode(), redirect == null ? null : redirect.attribute("uri"));
        return Optional.empty();
    }

    Optional<Element> purge() throws StanzaErrorException {
        PubSubNode node = ownNode();
        if (!node.config().isOn(PubSubOption.PERSIST_ITEMS)) {
            throw PubSubErrors.unsupported("persistent-items");
        }
        nodes.purge(node);
        return Optional.empty();
    }

    Optional<Element> subscriptions() throws StanzaErrorException {
        return SubscriberOperations.listing(
                request,
                ownNode().subscriptions().stream()
                        .map(jid -> request.element("subscription")
                                .attribute("jid", jid.toString())
                                .attribute("subscription", "subscribed")
                                .build())
                        .toList());
    }

    Optional<Element> setSubscriptions() throws StanzaErrorException {
        PubSubNode node = ownNode();
        Set<Jid> subscriptions = new LinkedHashSet<>(node.subscriptions());
        for (Element entry : request.children("subscription")) {
            Jid jid = PubSubRequest.jid(entry);
            String state = entry.attribute("subscription");
            if ("subscribed".equals(state)) {
                if (!node.isReadableBy(jid, contacts)) {
                    throw new StanzaErrorException(
                            Condition.NOT_ACCEPTABLE, jid + " may not read this node; make it a member first");
                }
                subscriptions.add(jid);
            } else if ("none".equals(state)) {
                subscriptions.remove(jid);
            } else if (state != null) {
                throw new StanzaErrorException(Condition.NOT_ACCEPTABLE, "a subscription must be subscribed or none");
            }
        }
        nodes.save(node.withMembers(node.affiliations(), subscriptions));
        node.subscriptions().stream()
                .filter(jid -> !subscriptions.contains(jid))
                .forEach(jid -> notifySubscriber(node, jid, "none"));
        subscriptions.stream()
                .filter(jid -> !node.subscriptions().contains(jid))
                .forEach(jid -> notifySubscriber(node, jid, "subscribed"));
        return Optional.empty();
    }

    Optional<Element> affiliations() throws StanzaErrorException {
        return SubscriberOperations.listing(
                request,
                ownNode().allAffiliations().entrySet().stream()
                        .map(entry -> request.element("affiliation")
                                .attribute("jid", entry.getKey().toString())
                                .attribute("affiliation", entry.getValue().text())
                                .build())
                        .toList());
    }

    Optional<Element> setAffiliations() throws StanzaErrorException {
        PubSubNode node = ownNode();
        Map<Jid, PubSubAffiliation> affiliations = new LinkedHashMap<>(node.affiliations());
        Set<Jid> delegated = new HashSet<>(node.delegated());
        // The creator's own requests have a resource. Only a gateway's request on its behalf has the bare JID.
        boolean byGateway = request.sender().equals(node.creator());
        for (Element entry : request.children("affiliation")) {
            Jid jid = PubSubRequest.jid(entry).bare();
            if (entry.attribute("affiliation") == null) {
                continue;
            }
            PubSubAffiliation affiliation = PubSubAffiliation.parse(entry.attribute("affiliation"));
            if (affiliation == null) {
                throw new StanzaErrorException(
                        Condition.NOT_ACCEPTABLE,
                        "an affiliation must be owner, publisher, publish-only, member, none or outcast");
            }
            if (jid.equals(node.creator()) && affiliation != PubSubAffiliation.OWNER) {
                throw new StanzaErrorException(
                        Condition.NOT_ACCEPTABLE, "the account that created a node always remains its owner");
            }
            affiliations.put(jid, affiliation);
            if (!byGateway) {
                delegated.remove(jid);
            } else if (affiliation != node.affiliation(jid)) {
                delegated.add(jid);
            }
        }
        nodes.save(withoutUnauthorized(
                node.withMembers(affiliations, node.subscriptions()).withDelegated(delegated)));
        return Optional.empty();
    }
}

package org.trestle.feature.pubsub.protocol;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.IqRequest;

/**
 * A parsed request of XEP-0060.
 *
 * @param pubsub the {@code pubsub} child of the IQ
 * @param action the child of {@code pubsub} that names the operation
 * @param generatedId the ID to use for a new item or node if the request does not specify one
 */
record PubSubRequest(Jid sender, boolean isSet, Element pubsub, Element action, String generatedId) {
    private static final Set<String> MODIFIERS = Set.of("publish-options", "options", "configure");

    static PubSubRequest parse(IqRequest request, String generatedId) throws StanzaErrorException {
        Element pubsub = request.element();
        Element action = pubsub.children().stream()
                .filter(child -> child.namespace().equals(pubsub.namespace()))
                .min(Comparator.comparing(child -> MODIFIERS.contains(child.name())))
                .orElseThrow(() -> PubSubErrors.badRequest("the pubsub element contains no operation"));
        return new PubSubRequest(
                PubSubIqTransactionRunner.sender(request),
                request.iq().type() == Iq.Type.SET,
                pubsub,
                action,
                generatedId);
    }

    /** Names the operation, such as "set publish" or "get owner configure". */
    String operation() {
        return (isSet ? "set " : "get ")
                + (pubsub.namespace().equals(PubSubNamespaces.OWNER) ? "owner " : "")
                + action.name();
    }

    @Nullable
    String optionalNode() {
        String node = action.attribute("node");
        return node == null || node.isEmpty() ? null : node;
    }

    String node() throws StanzaErrorException {
        String node = optionalNode();
        if (node == null) {
            throw PubSubErrors.of(Condition.BAD_REQUEST, "nodeid-required", "the request must name a node");
        }
        return node;
    }

    /**
     * Returns the name of the pubsub node that this create or publish request refers to. A create request without a
     * name (an instant node) gets a generated name.
     */
    String newNode() throws StanzaErrorException {
        return optionalNode() == null && action.name().equals("create") ? generatedId : node();
    }

    /**
     * Returns the children with this name of the element that names the operation, such as the {@code item} children of
     * {@code publish}.
     */
    List<Element> children(String name) {
        return action.children().stream()
                .filter(child -> child.is(name, pubsub.namespace()))
                .toList();
    }

    /**
     * Returns the data form inside the {@code pubsub} element's child named {@code parent}, or null if there is no such
     * form.
     */
    @Nullable
    DataForm form(String parent) throws StanzaErrorException {
        Element holder = pubsub.child(parent, pubsub.namespace());
        Element element = holder == null ? null : holder.child("x", DataForm.NAMESPACE);
        DataForm form = element == null ? null : DataForm.read(element);
        if (element != null && form == null) {
            throw PubSubErrors.badRequest("the data form is not valid");
        }
        return form;
    }

    /** Returns a builder for a response element with this name, in the namespace of the request. */
    Element.Builder element(String name) {
        return Element.of(name, pubsub.namespace());
    }

    Optional<Element> response(Element.Builder content) {
        return Optional.of(element("pubsub").child(content.build()).build());
    }

    static Jid jid(Element element) throws StanzaErrorException {
        String text = element.attribute("jid");
        Jid jid = text == null ? null : Jid.parse(text);
        if (jid == null) {
            throw PubSubErrors.of(
                    Condition.BAD_REQUEST,
                    text == null ? "jid-required" : "invalid-jid",
                    "the attribute 'jid' must contain a JID");
        }
        return jid;
    }
}

package org.trestle.feature.gateway;

import static org.trestle.feature.gateway.PrivilegeFeature.FORWARD;
import static org.trestle.feature.gateway.PrivilegeFeature.NAMESPACE;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.GatewayAuthorizer;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Checks and unwraps the stanzas that a gateway sends on behalf of a user (XEP-0356). The privileges are read for each
 * stanza, so a withdrawal takes effect at once. Runs on the gateway's event loop.
 */
final class PrivilegedStanzaHandler {
    private final FeatureContext context;
    private final GatewayAuthorizer authorizer;

    PrivilegedStanzaHandler(FeatureContext context) {
        this.context = context;
        this.authorizer = new GatewayAuthorizer(context.services());
    }

    /** Sends the message that {@code wrapper} contains. Returns false if it is not a privileged message. */
    boolean message(Message wrapper, ConnectedPeer sender) {
        Element privilege = wrapper.isError() ? null : wrapper.child("privilege", NAMESPACE);
        if (privilege == null) {
            return false;
        }
        try {
            context.router().route(unwrap(wrapper, privilege), sender);
        } catch (StanzaErrorException refused) {
            sender.deliver(Objects.requireNonNull(refused.error().error(wrapper)), null);
        }
        return true;
    }

    private Message unwrap(Message wrapper, Element privilege) throws StanzaErrorException {
        Jid gateway = Objects.requireNonNull(wrapper.from());
        Element inner = stanzaIn(privilege.child("forwarded", FORWARD), "message");
        BareJid user = authorizer.authorize(gateway, GatewayPrivilege.MESSAGE, address(inner, "from"));
        Jid to = address(inner, "to");
        if (to == null || !to.domain().equals(gateway.domain())) {
            throw new StanzaErrorException(
                    Condition.FORBIDDEN, "the privilege message covers only messages to " + gateway.domain());
        }
        Message.Type type = switch (Objects.requireNonNullElse(inner.attribute("type"), "normal")) {
            case "chat" -> Message.Type.CHAT;
            case "normal" -> Message.Type.NORMAL;
            case "headline" -> Message.Type.HEADLINE;
            case "groupchat" -> Message.Type.GROUPCHAT;
            default -> throw new StanzaErrorException(Condition.BAD_REQUEST, "the message has an invalid type");
        };
        return new Message(type, to, user, inner.attribute("id"), wrapper.lang(), Payload.translated(inner.children()));
    }

    /** Handles a {@code privileged_iq} request, which is addressed to the user. */
    void request(IqRequest outer) {
        try {
            dispatch(outer);
        } catch (StanzaErrorException refused) {
            outer.refuse(refused.error());
        }
    }

    private void dispatch(IqRequest outer) throws StanzaErrorException {
        Iq wrapper = outer.iq();
        Element inner = stanzaIn(outer.element(), "iq");
        Element content = inner.firstChild();
        if (content == null
                || inner.children().size() > 1
                || !wrapper.typeText().equals(inner.attribute("type"))) {
            throw new StanzaErrorException(
                    Condition.BAD_REQUEST, "the inner iq must have one child, and the type of the outer iq");
        }
        PrivilegedRequestType type = PrivilegedRequestType.of(content.namespace());
        IqHandler handler = context.privileges().handlerOf(content.namespace());
        if (type == null || handler == null) {
            throw new StanzaErrorException(Condition.FORBIDDEN, "no privilege covers requests in this namespace");
        }
        BareJid user = authorizer.authorize(Objects.requireNonNull(wrapper.from()), type.privilege(), wrapper.to());
        Jid from = address(inner, "from");
        if (from != null && !from.bare().equals(user)) {
            throw new StanzaErrorException(
                    Condition.FORBIDDEN, "the inner iq must be from the user to whom the outer iq is addressed");
        }
        Iq request = new Iq(
                wrapper.type(),
                Objects.requireNonNullElse(address(inner, "to"), user),
                user,
                Objects.requireNonNullElse(inner.attribute("id"), wrapper.id()),
                wrapper.lang(),
                Payload.translated(inner.children()));
        String objection = type.objection(
                request, content, user, Objects.requireNonNull(wrapper.from()).domain());
        if (objection != null) {
            throw new StanzaErrorException(Condition.FORBIDDEN, objection);
        }
        handler.handle(new IqRequest(request, content, response -> outer.reply().accept(wrapped(wrapper, response))));
    }

    /** Wraps a response. An error is repeated in the outer stanza, where gateways look for its condition. */
    private static Iq wrapped(Iq request, Stanza response) {
        Element.Builder inner = Element.of("iq", Namespaces.CLIENT)
                .attribute("type", response.typeText())
                .attribute("id", response.id())
                .attribute("from", String.valueOf(response.from()))
                .attribute("to", String.valueOf(response.to()));
        response.children().forEach(inner::child);
        Element privilege = Element.of("privilege", NAMESPACE)
                .child(Element.of("forwarded", FORWARD).child(inner.build()).build())
                .build();
        Element error = response.child("error", Namespaces.CLIENT);
        return error == null
                ? request.result(privilege)
                : Iq.of(Iq.Type.ERROR, request.to(), request.from(), request.id(), privilege, error);
    }

    /** Returns the stanza within {@code parent}. Libraries write it in the namespace of clients or of components. */
    private static Element stanzaIn(@Nullable Element parent, String name) throws StanzaErrorException {
        for (Element child : parent == null ? List.<Element>of() : parent.children()) {
            if (child.is(name, Namespaces.CLIENT) || child.is(name, Namespaces.COMPONENT)) {
                return child;
            }
        }
        throw new StanzaErrorException(Condition.BAD_REQUEST, "the privileged stanza contains no " + name);
    }

    private static @Nullable Jid address(Element stanza, String attribute) throws StanzaErrorException {
        String text = stanza.attribute(attribute);
        Jid address = text == null ? null : Jid.parse(text);
        if (text != null && address == null) {
            throw new StanzaErrorException(
                    Condition.JID_MALFORMED, "the inner stanza's '" + attribute + "' is not a JID");
        }
        return address;
    }
}

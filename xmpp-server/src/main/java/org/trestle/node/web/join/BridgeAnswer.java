package org.trestle.node.web.join;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * A call bridge's response to a {@link CallQuestion}.
 *
 * @param bridge the bridge's domain, or the name of a node that did not respond
 * @param call the JID of the call if the guest is admitted, otherwise empty
 * @param words the name of the call, or the reason why there was no response
 */
record BridgeAnswer(String bridge, Kind kind, String call, String words) {
    /** The maximum length of a call name that is shown to guests. */
    private static final int NAME = 200;

    /** The possible outcomes, in descending order of precedence. */
    enum Kind {
        /** The guest is admitted. */
        WELCOME,
        /** The call exists, but the passcode is wrong or missing. */
        PASSCODE,
        /** The call exists but is full. */
        FULL,
        /** There was no usable response, so the bridge may or may not host the call. */
        SILENT,
        /** The bridge does not host the call. */
        UNKNOWN
    }

    static BridgeAnswer silent(String who, String why) {
        return new BridgeAnswer(who, Kind.SILENT, "", why);
    }

    /** Parses a response. A bridge that does not support the request is treated as not hosting the call. */
    static BridgeAnswer of(DomainJid bridge, Iq answer) {
        String who = bridge.domain();
        if (answer.isError()) {
            Element error = answer.child("error", Namespaces.CLIENT);
            return new BridgeAnswer(who, kind(error), "", "");
        }
        Element call = answer.child("call", CallQuestion.NAMESPACE);
        Jid place = call == null ? null : address(call.attribute("jid"));
        if (call == null || !(place instanceof BareJid) || !place.domain().equals(who)) {
            return silent(
                    who, "it admitted the guest without a valid call JID; <call/> needs a jid such as 1234@" + who);
        }
        String name = String.valueOf(call.attribute("name") == null ? place.local() : call.attribute("name"));
        return new BridgeAnswer(
                who, Kind.WELCOME, place.toString(), name.length() > NAME ? name.substring(0, NAME) : name);
    }

    private static Kind kind(@Nullable Element error) {
        if (error == null) {
            return Kind.UNKNOWN;
        }
        if (error.child(Condition.NOT_AUTHORIZED.elementName(), Namespaces.STANZA_ERRORS) != null) {
            return Kind.PASSCODE;
        }
        if (error.child(Condition.RESOURCE_CONSTRAINT.elementName(), Namespaces.STANZA_ERRORS) != null) {
            return Kind.FULL;
        }
        boolean away = error.child(Condition.RECIPIENT_UNAVAILABLE.elementName(), Namespaces.STANZA_ERRORS) != null;
        return away ? Kind.SILENT : Kind.UNKNOWN;
    }

    private static @Nullable Jid address(@Nullable String text) {
        try {
            return text == null ? null : Jid.of(text);
        } catch (IllegalArgumentException none) {
            return null;
        }
    }

    List<String> row() {
        return List.of(bridge, kind.name(), call, words);
    }

    static BridgeAnswer of(List<String> row) {
        return new BridgeAnswer(row.get(0), Kind.valueOf(row.get(1)), row.get(2), row.get(3));
    }
}

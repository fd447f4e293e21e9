package org.trestle.feature.calls.join;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * A call bridge's response to a {@link CallLookupRequest}.
 *
 * @param bridge the bridge's domain, or the name of a node that did not respond
 * @param call the JID of the call if the guest is admitted, otherwise empty
 * @param text the name of the call, or the reason why there was no response
 */
record CallLookupResponse(String bridge, Kind kind, String call, String text) {
    /** The maximum length of a call name that is shown to guests. */
    private static final int MAX_NAME_CHARS = 200;

    /** The possible outcomes of a call lookup. If several bridges respond, the outcome that is declared first wins. */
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

    static CallLookupResponse noResponse(String source, String reason) {
        return new CallLookupResponse(source, Kind.SILENT, "", reason);
    }

    /** Parses a response. A bridge that does not support the request is treated as not hosting the call. */
    static CallLookupResponse of(DomainJid bridge, Iq answer) {
        String source = bridge.domain();
        if (answer.isError()) {
            Element error = answer.child("error", Namespaces.CLIENT);
            return new CallLookupResponse(source, kind(error), "", "");
        }
        Element call = answer.child("call", CallLookupRequest.NAMESPACE);
        Jid callJid = call == null ? null : address(call.attribute("jid"));
        if (call == null || !(callJid instanceof BareJid) || !callJid.domain().equals(source)) {
            return noResponse(
                    source,
                    "it admitted the guest without a valid call JID; <call/> needs a jid such as 1234@" + source);
        }
        String name = String.valueOf(call.attribute("name") == null ? callJid.local() : call.attribute("name"));
        return new CallLookupResponse(
                source,
                Kind.WELCOME,
                callJid.toString(),
                name.length() > MAX_NAME_CHARS ? name.substring(0, MAX_NAME_CHARS) : name);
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
        boolean unavailable =
                error.child(Condition.RECIPIENT_UNAVAILABLE.elementName(), Namespaces.STANZA_ERRORS) != null;
        return unavailable ? Kind.SILENT : Kind.UNKNOWN;
    }

    private static @Nullable Jid address(@Nullable String text) {
        try {
            return text == null ? null : Jid.of(text);
        } catch (IllegalArgumentException none) {
            return null;
        }
    }

    List<String> row() {
        return List.of(bridge, kind.name(), call, text);
    }

    static CallLookupResponse of(List<String> row) {
        return new CallLookupResponse(row.get(0), Kind.valueOf(row.get(1)), row.get(2), row.get(3));
    }
}

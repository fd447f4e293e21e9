package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * Parses and builds the stanzas of resource binding (RFC 6120 7) and of the obsolete session establishment (RFC 3921).
 */
final class ResourceBinding {
    private ResourceBinding() {}

    /**
     * A parsed bind request.
     *
     * @param resource the canonical resource, or null if the server should choose one
     * @param error the reason why the request is invalid, or null
     */
    record Request(@Nullable String resource, @Nullable StanzaError error) {}

    /** Whether the IQ is a bind request, even a malformed one. */
    static boolean isAboutBind(Iq iq) {
        return iq.isRequest() && has(iq, "bind", Namespaces.BIND);
    }

    static boolean isBind(Iq iq) {
        return iq.type() == Iq.Type.SET && has(iq, "bind", Namespaces.BIND);
    }

    private static boolean has(Iq iq, String name, String namespace) {
        Payload content = iq.content();
        return namespace.equals(content.firstNamespace()) && name.equals(content.firstName());
    }

    static Request read(Iq iq, BareJid account) {
        if (iq.type() != Iq.Type.SET) {
            return new Request(null, StanzaError.of(Condition.BAD_REQUEST, "a bind request must be an iq of type set"));
        }
        Element bind = iq.child("bind", Namespaces.BIND);
        Element resource = bind == null ? null : bind.child("resource", Namespaces.BIND);
        String text = resource == null ? "" : resource.text();
        if (text.isEmpty()) {
            return new Request(null, null);
        }
        try {
            return new Request(account.withResource(text).resource(), null);
        } catch (IllegalArgumentException notLegal) {
            return new Request(null, StanzaError.of(Condition.BAD_REQUEST, "the resource is not valid"));
        }
    }

    static Stanza result(Iq iq, FullJid jid) {
        Element bind =
                Element.of("bind", Namespaces.BIND).child("jid", jid.toString()).build();
        return new Iq(Iq.Type.RESULT, null, null, iq.id(), null, Payload.of(bind));
    }

    /** Returns the reply to a bind or session request on a bound stream, or null for any other IQ. */
    static @Nullable Stanza afterwards(Iq iq) {
        if (has(iq, "session", Namespaces.SESSION)) {
            return new Iq(Iq.Type.RESULT, null, null, iq.id(), null, Payload.EMPTY);
        }
        return isBind(iq)
                ? StanzaError.of(Condition.NOT_ALLOWED, "this stream already has a resource")
                        .error(iq)
                : null;
    }
}

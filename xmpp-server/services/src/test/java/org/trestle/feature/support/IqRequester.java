package org.trestle.feature.support;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;

/** Sends IQ requests for a peer and waits for the responses. */
public final class IqRequester {
    private final Peer peer;
    private final String prefix;
    private int number;

    public IqRequester(Peer peer) {
        this.peer = peer;
        this.prefix = peer.jid + "-asks-";
    }

    /** Returns the only child of the result, or null if it has none. */
    public @Nullable Element result(Iq.Type type, String to, String xml) throws Exception {
        return ask(type, to, xml, Iq.Type.RESULT).content().elements().stream()
                .findFirst()
                .orElse(null);
    }

    public Element get(String to, String xml) throws Exception {
        Element result = result(Iq.Type.GET, to, xml);
        assertNotNull(result);
        return result;
    }

    public Element set(String to, String xml) throws Exception {
        Element result = result(Iq.Type.SET, to, xml);
        assertNotNull(result);
        return result;
    }

    /** Expects an error response with this condition and returns its {@code error} element. */
    public Element refused(Iq.Type type, String to, String xml, StanzaError.Condition condition) throws Exception {
        Iq answer = ask(type, to, xml, Iq.Type.ERROR);
        Element error = answer.child("error", "jabber:client");
        assertNotNull(error);
        assertNotNull(error.child(condition.elementName(), "urn:ietf:params:xml:ns:xmpp-stanzas"), error::toString);
        return error;
    }

    private Iq ask(Iq.Type type, String to, String xml, Iq.Type expected) throws Exception {
        String id = prefix + ++number;
        peer.send(new Iq(type, Jid.of(to), null, id, null, Payload.of(Element.parse(xml))));
        return peer.expectIq(expected, id);
    }
}

package org.trestle.xmpp.feature;

import java.util.function.Consumer;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.xml.Element;

/**
 * An IQ request that its handler must answer exactly once.
 *
 * @param iq a get or a set, with both addresses
 * @param element its only child
 * @param reply delivers the response to the requester
 */
public record IqRequest(Iq iq, Element element, Consumer<Stanza> reply) {

    public void answer(Element... content) {
        reply.accept(iq.result(content));
    }

    public void refuse(StanzaError error) {
        Stanza refusal = error.error(iq);
        if (refusal != null) {
            reply.accept(refusal);
        }
    }
}

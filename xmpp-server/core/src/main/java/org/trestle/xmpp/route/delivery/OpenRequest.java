package org.trestle.xmpp.route.delivery;

import java.util.Iterator;
import java.util.List;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;

/**
 * An IQ request for the holder of a lease, without its payload.
 *
 * @param sent the request as its sender has addressed it
 * @param routed the request as the holder gets it, which differs if a room or another service has forwarded it
 * @param address the address of the lease
 * @param session the holder that owes the answer, or an empty string while the lease is vacant
 */
record OpenRequest(Iq sent, Iq routed, String address, String session) {
    /** Starts the names of the session attributes in which these requests move with their senders. */
    static final String KEY_PREFIX = "request:";

    /** XML cannot contain this character. */
    private static final String SEPARATOR = "\0";

    OpenRequest {
        sent = Iq.of(Iq.Type.GET, sent.from(), sent.to(), sent.id());
        routed = Iq.of(Iq.Type.GET, routed.from(), routed.to(), routed.id());
    }

    /** Returns the key of a request or its answer. Only the responder's domain counts, because a component may omit its address. */
    static String keyOf(Iq iq) {
        Jid requester = iq.isRequest() ? iq.from() : iq.to();
        Jid responder = iq.isRequest() ? iq.to() : iq.from();
        // The name of an attribute cannot contain an equals sign.
        return (KEY_PREFIX
                        + requester
                        + SEPARATOR
                        + (responder == null ? "" : responder.domain())
                        + SEPARATOR
                        + iq.id())
                .replace('=', '\1');
    }

    OpenRequest owedBy(String holder) {
        return new OpenRequest(sent, routed, address, holder);
    }

    String encode() {
        return String.join(SEPARATOR, encode(sent), encode(routed), address, session);
    }

    private static String encode(Iq request) {
        return request.from() + SEPARATOR + request.to() + SEPARATOR + request.id();
    }

    static OpenRequest decode(String text) {
        Iterator<String> fields = List.of(text.split(SEPARATOR, -1)).iterator();
        return new OpenRequest(decode(fields), decode(fields), fields.next(), fields.next());
    }

    private static Iq decode(Iterator<String> fields) {
        return Iq.of(Iq.Type.GET, Jid.of(fields.next()), Jid.of(fields.next()), fields.next());
    }
}

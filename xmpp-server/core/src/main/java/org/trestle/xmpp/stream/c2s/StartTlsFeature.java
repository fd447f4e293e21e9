package org.trestle.xmpp.stream.c2s;

import java.util.List;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.c2s.ClientNegotiation.Phase;

/** Negotiates STARTTLS (RFC 6120 5). */
final class StartTlsFeature implements StreamFeature {
    private final StreamLifecycleHandler stream;
    private final ClientNegotiation negotiation;

    StartTlsFeature(StreamLifecycleHandler stream, ClientNegotiation negotiation) {
        this.stream = stream;
        this.negotiation = negotiation;
    }

    @Override
    public boolean isAvailable() {
        return negotiation.account() == null && stream.security().canStartTls();
    }

    @Override
    public List<Element> advertise() {
        Element.Builder starttls = Element.of("starttls", Namespaces.TLS);
        return List.of(negotiation.tlsRequired() ? starttls.child("required").build() : starttls.build());
    }

    @Override
    public boolean negotiate(Token.Child child) {
        if (negotiation.phase() != Phase.UNAUTHENTICATED || !child.tag().is("starttls", Namespaces.TLS)) {
            return false;
        }
        // A malformed request causes a TLS failure, not a stream error (5.4.2.2).
        if (!isAvailable() || stream.leftDuringLogin() || child.content().length > 0) {
            stream.sendXml("<failure xmlns='" + Namespaces.TLS + "'/>");
            stream.close(null);
        } else if (stream.security().startTls(negotiation.domain())) {
            negotiation.completed(this);
        } else {
            stream.close(StreamError.of(
                    StreamError.Condition.POLICY_VIOLATION,
                    "nothing may follow <starttls/> until the server has answered"));
        }
        return true;
    }

    @Override
    public boolean restartsStream() {
        return true;
    }
}

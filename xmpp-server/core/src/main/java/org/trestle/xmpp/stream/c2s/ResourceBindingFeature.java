package org.trestle.xmpp.stream.c2s;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.c2s.ClientNegotiation.Phase;

/** Negotiates resource binding (RFC 6120 7), and accepts the obsolete session establishment (RFC 3921). */
final class ResourceBindingFeature implements StreamFeature {
    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private final ClientNegotiation negotiation;

    ResourceBindingFeature(StreamLifecycleHandler stream, ClientStreamBackend host, ClientNegotiation negotiation) {
        this.stream = stream;
        this.host = host;
        this.negotiation = negotiation;
    }

    /**
     * A parsed bind request.
     *
     * @param resource the canonical resource, or null if the server should choose one
     * @param error the reason why the request is invalid, or null
     */
    private record Request(
            @Nullable String resource, @Nullable StanzaError error) {}

    @Override
    public boolean isAvailable() {
        return negotiation.account() != null && negotiation.phase() != Phase.BOUND;
    }

    @Override
    public List<Element> advertise() {
        return List.of(
                Element.of("bind", Namespaces.BIND).build(),
                Element.of("session", Namespaces.SESSION).child("optional").build());
    }

    @Override
    public boolean negotiate(Token.Child child) {
        BareJid account = negotiation.account();
        if (negotiation.phase() != Phase.UNBOUND
                || account == null
                || !child.tag().is("iq", Namespaces.CLIENT)) {
            return false;
        }
        StanzaParseResult reading = negotiation.reader().read(child);
        if (reading instanceof StanzaParseResult.Refused refused) {
            stream.answer(refused.reply());
            return true;
        }
        if (reading instanceof StanzaParseResult.Valid valid && valid.stanza() instanceof Iq iq && isBindRequest(iq)) {
            bind(iq, account);
            return true;
        }
        return false;
    }

    @Override
    public boolean restartsStream() {
        return false;
    }

    private void bind(Iq iq, BareJid account) {
        Request request = read(iq, account);
        StanzaError error = request.error();
        if (error != null) {
            stream.answer(error.error(iq));
            return;
        }
        Element bind = iq.child("bind", Namespaces.BIND);
        LeaseRequest lease = bind == null ? null : LeaseRequest.read(bind::attribute);
        if (bind != null && lease == null && bind.attribute(ConnectorProtocol.LINK_ATTRIBUTE) != null) {
            bindDone(
                    iq,
                    account,
                    new BindResult.Refused(StanzaError.of(Condition.NOT_ALLOWED, ConnectorProtocol.TOO_OLD)));
            return;
        }
        stream.leaseRequest(lease);
        stream.await(
                host.bind(stream, account, request.resource()), (result, failure) -> bindDone(iq, account, result));
    }

    private void bindDone(Iq iq, BareJid account, @Nullable BindResult result) {
        switch (result) {
            case BindResult.Bound bound -> {
                negotiation.bound();
                host.logins().admitted(stream.peer(), bound.jid().toString(), stream.secured());
                stream.open(bound.listener(), () -> {
                    host.welcome(bound.jid()).forEach(stream::answer);
                    stream.answer(result(iq, bound.jid()));
                });
                negotiation.completed(this);
                negotiation.closeIfRevoked();
            }
            case BindResult.Standby _ -> {
                stream.answer(StanzaError.of(
                                Condition.CONFLICT,
                                "another instance is active with this resource; log in again to remain its standby")
                        .error(iq));
            }
            case BindResult.Refused refused -> {
                String text = refused.error().text();
                host.logins()
                        .refused(
                                stream.peer(),
                                account.toString(),
                                "no-session",
                                text == null ? refused.error().condition().elementName() : text);
                stream.answer(refused.error().error(iq));
            }
            case null ->
                stream.answer(StanzaError.of(Condition.INTERNAL_SERVER_ERROR).error(iq));
        }
    }

    /** Whether the IQ is a bind request, even a malformed one. */
    private static boolean isBindRequest(Iq iq) {
        return iq.isRequest() && has(iq, "bind", Namespaces.BIND);
    }

    private static boolean isBind(Iq iq) {
        return iq.type() == Iq.Type.SET && has(iq, "bind", Namespaces.BIND);
    }

    private static boolean has(Iq iq, String name, String namespace) {
        Payload content = iq.content();
        return namespace.equals(content.firstNamespace()) && name.equals(content.firstName());
    }

    private static Request read(Iq iq, BareJid account) {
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

    private static Stanza result(Iq iq, FullJid jid) {
        Element bind =
                Element.of("bind", Namespaces.BIND).child("jid", jid.toString()).build();
        return new Iq(Iq.Type.RESULT, null, null, iq.id(), null, Payload.of(bind));
    }

    /** Returns the reply to a bind or session request on a bound stream, or null for any other IQ. */
    static @Nullable Stanza replyWhenBound(Iq iq) {
        if (has(iq, "session", Namespaces.SESSION)) {
            return new Iq(Iq.Type.RESULT, null, null, iq.id(), null, Payload.EMPTY);
        }
        return isBind(iq)
                ? StanzaError.of(Condition.NOT_ALLOWED, "this stream already has a resource")
                        .error(iq)
                : null;
    }
}

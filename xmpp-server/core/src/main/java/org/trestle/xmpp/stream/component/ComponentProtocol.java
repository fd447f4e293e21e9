package org.trestle.xmpp.stream.component;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.ClientHeader;
import org.trestle.xmpp.stream.InboundStanzaParser;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.StreamProtocolHandler;

/** Drives a component stream through the header and the handshake, and then handles its stanzas (XEP-0114 3). */
final class ComponentProtocol implements StreamProtocolHandler {
    /** A gateway passes on what its contacts send, such as large pictures, and a disconnection would affect all its users. */
    private static final int MAX_STANZA_BYTES = 1 << 20;

    private static final StreamError TLS_REQUIRED = StreamError.of(
            StreamError.Condition.POLICY_VIOLATION,
            "components from this address must use TLS; connect with TLS,"
                    + " or ask the operator to allow this network without it");

    private final StreamLifecycleHandler stream;
    private final ComponentStreamBackend host;
    private final int clientPort;
    private final boolean allowsPlaintext;

    private @Nullable String domain;
    private boolean isClient;
    private String content = Namespaces.COMPONENT;
    private StanzaReader reader = StanzaReader.ofComponent(null);

    ComponentProtocol(
            StreamLifecycleHandler stream, ComponentStreamBackend host, int clientPort, boolean allowsPlaintext) {
        this.stream = stream;
        this.host = host;
        this.clientPort = clientPort;
        this.allowsPlaintext = allowsPlaintext;
    }

    @Override
    public void header(StartTag tag) {
        String requested = ClientHeader.domain(tag.attribute("to"));
        // Some components open their stream with the jabber:client namespace and expect it in the response. Only a
        // client's header also has a version.
        boolean asClients = tag.defaultNamespace().equals(Namespaces.CLIENT);
        if (asClients && tag.attribute("version") != null) {
            isClient = true;
            domain = requested;
            refuseClient(ClientHeader.read(tag).from());
            return;
        }
        if (!allowsPlaintext && !stream.secured()) {
            host.logins()
                    .refused(
                            stream.peer(),
                            null,
                            "tls-required",
                            "a component connected without TLS, which trestle.components.plain-networks does not "
                                    + "allow from its address");
            stream.close(TLS_REQUIRED);
            return;
        }
        domain = requested == null ? null : host.domainOf(requested);
        content = asClients ? Namespaces.CLIENT : Namespaces.COMPONENT;
        StreamError error = ClientHeader.nameError(tag, content);
        if (error == null && requested == null) {
            error = StreamError.of(
                    Condition.IMPROPER_ADDRESSING, "the stream header needs the component's domain in 'to'");
        }
        if (error == null && !host.accepting()) {
            error = StreamError.of(Condition.SYSTEM_SHUTDOWN, "this node has lost quorum; connect to another node");
        }
        if (error != null) {
            stream.close(error);
            return;
        }
        reader = StanzaReader.ofComponent(tag.lang());
        stream.sendHeader(serverHeader(), null);
    }

    private void refuseClient(@Nullable String address) {
        String advice = "this port is for call bridges and other components; clients connect to port " + clientPort;
        host.logins().refused(stream.peer(), address, "wrong-port", "a client has connected, but " + advice);
        stream.close(StreamError.of(Condition.INVALID_NAMESPACE, advice));
    }

    /** A client gets the header that it expects, because it may not read the error otherwise. */
    @Override
    public ServerHeader serverHeader() {
        return isClient
                ? ServerHeader.toClient(stream.id(), domain, null)
                : ServerHeader.toComponent(stream.id(), domain, content);
    }

    @Override
    public void child(Token.Child child) {
        StreamListener connection = stream.listener();
        if (connection != null) {
            if (child.tag().namespace().equals(ConnectorProtocol.NAMESPACE) && connection.nonza(child.element())) {
                return;
            }
            Stanza stanza = InboundStanzaParser.read(stream, reader, child);
            if (stanza != null) {
                connection.stanza(stanza);
            }
        } else if (child.tag().is("handshake", Namespaces.COMPONENT)
                || child.tag().is("handshake", Namespaces.CLIENT)) {
            Element handshake = child.element();
            if (handshake.firstChild() != null) {
                stream.close(StreamError.of(Condition.INVALID_XML, "the handshake must contain only text"));
                return;
            }
            String digest = handshake.text().trim();
            ConnectorHandshake connector = ConnectorHandshake.read(handshake);
            if ("1".equals(handshake.attribute(ConnectorProtocol.TRANSPARENT_ATTRIBUTE))) {
                stream.markAsConnector();
                stream.leaseRequest(LeaseRequest.read(handshake::attribute));
            }
            stream.await(
                    host.handshake(stream, domain(), stream.id(), digest, connector),
                    (verdict, failure) -> handshakeDone(verdict, connector != null));
        } else {
            stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "send the handshake first"));
        }
    }

    private void handshakeDone(@Nullable ComponentHandshakeResult verdict, boolean connector) {
        switch (verdict) {
            case ComponentHandshakeResult.Accepted accepted -> {
                if (stream.open(
                        accepted.listener(),
                        () -> stream.sendXml(accepted.answer().get()))) {
                    stream.authenticated(null);
                    stream.largestStanza(MAX_STANZA_BYTES);
                    if (connector) {
                        stream.startHeartbeats();
                    }
                }
            }
            case ComponentHandshakeResult.Standby standby ->
                stream.sendXml(standby.answer().xml());
            case ComponentHandshakeResult.Refused refused -> refuseHandshake(refused.error());
            case null -> refuseHandshake(StreamError.of(Condition.INTERNAL_SERVER_ERROR));
        }
    }

    private void refuseHandshake(StreamError error) {
        stream.count(Event.AUTHENTICATION_FAILED);
        stream.close(error);
    }

    private String domain() {
        String known = domain;
        if (known == null) {
            throw new IllegalStateException("the component has sent no header yet");
        }
        return known;
    }
}

package org.trestle.xmpp.stream.c2s;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.ClientHeader;
import org.trestle.xmpp.stream.InboundStanzaParser;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.StreamManagementCallbacks;
import org.trestle.xmpp.stream.StreamProtocolHandler;
import org.trestle.xmpp.stream.StreamRedirector;
import org.trestle.xmpp.stream.c2s.ClientNegotiation.Phase;

/**
 * Validates the headers of a client stream, lets its {@link StreamFeature}s negotiate, and then passes its stanzas to
 * the session (RFC 6120 4 to 7).
 */
final class ClientProtocol implements StreamProtocolHandler {
    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private final StreamLimits limits;
    private final LoginPermitRequester admission;
    private final ClientNegotiation negotiation;
    private final PreAuthRequests preAuthRequests;

    /**
     * The stream features, in the order in which they are advertised and in which they get the chance to handle an
     * element.
     */
    private final List<StreamFeature> features;

    /** The domain in the latest stream header, even if that header was refused. */
    private @Nullable String domain;

    ClientProtocol(
            StreamLifecycleHandler stream,
            ClientStreamBackend host,
            ClientSettings settings,
            LoginPermitRequester admission) {
        this.admission = admission;
        this.stream = stream;
        this.host = host;
        this.negotiation = new ClientNegotiation(stream, host, settings, admission, this::advertisements);
        this.limits = settings.limits();
        this.preAuthRequests = new PreAuthRequests(stream, host);
        this.features = List.of(
                new StartTlsFeature(stream, negotiation),
                new SaslFeature(stream, host, negotiation, settings.saslAttempts()),
                new ResourceBindingFeature(stream, host, negotiation),
                new StreamManagementFeature(stream, host, negotiation));
    }

    @Override
    public void header(StartTag tag) {
        admission.whenAdmitted(stream, () -> admittedHeader(tag));
    }

    @Override
    public void awaits(CompletionStage<?> work) {
        admission.awaits(work);
    }

    private void admittedHeader(StartTag tag) {
        if (!host.accepting()) {
            stream.drop(); // Send no stream error: it would make the client forget its resumption ID.
            return;
        }
        ClientHeader header = ClientHeader.read(tag);
        StreamError error = header.error();
        if (error == null) {
            error = refusalOf(header);
        }
        // The domain is recorded before the error is handled, because the server sends its own stream header before a
        // stream error, and that header names the domain.
        domain = header.domain();
        if (error != null) {
            stream.close(error);
            return;
        }
        negotiation.opened(Objects.requireNonNull(domain), header.lang(), header.from());
        String to = stream.secured() ? header.from() : null;
        stream.sendHeader(ServerHeader.toClient(stream.id(), domain, to), advertisements());
    }

    private @Nullable StreamError refusalOf(ClientHeader header) {
        String requested = header.domain();
        if (requested == null || !host.serves(requested)) {
            host.logins()
                    .refused(
                            stream.peer(),
                            header.from(),
                            "unknown-domain",
                            "the client requested the domain \"" + requested + "\", which is not served here");
            return StreamError.of(Condition.HOST_UNKNOWN, "this server does not serve the domain in 'to'");
        }
        if (!stream.secured() && negotiation.tlsRequired() && !stream.security().canStartTls()) {
            host.logins()
                    .refused(
                            stream.peer(),
                            header.from(),
                            "tls-required",
                            "the client connected without TLS, which trestle.clients.plain-on-loopback does not allow");
            return StreamError.of(Condition.POLICY_VIOLATION, "TLS is required: use wss: or https:");
        }
        String tlsDomain = stream.security().serverName();
        if (tlsDomain != null && !tlsDomain.equals(requested) && host.serves(tlsDomain)) {
            return StreamError.of(
                    Condition.HOST_UNKNOWN, "the domain in 'to' differs from the one for which TLS was negotiated");
        }
        BareJid account = negotiation.account();
        if (account != null && !account.domain().equals(requested)) {
            return StreamError.of(Condition.HOST_UNKNOWN, "the authenticated account belongs to another domain");
        }
        String redirectHost = host.redirectHost();
        return redirectHost == null ? null : StreamRedirector.to(redirectHost).next(stream.connectionPeer());
    }

    @Override
    public boolean mayResume() {
        return negotiation.phase() != Phase.BOUND;
    }

    @Override
    public boolean isResuming() {
        return negotiation.isResuming();
    }

    @Override
    public ServerHeader serverHeader() {
        return ServerHeader.toClient(stream.id(), domain, null);
    }

    private List<Element> advertisements() {
        List<Element> elements = new ArrayList<>();
        for (StreamFeature feature : features) {
            if (feature.isAvailable()) {
                elements.addAll(feature.advertise());
            }
        }
        elements.addAll(host.features(negotiation.account() != null));
        InlineBindOperations sessions = host.inlineSessions();
        if (sessions != null && (negotiation.account() != null || negotiation.mayAuthenticate())) {
            elements.add(streamLimits(sessions));
        }
        return elements;
    }

    /**
     * Returns the {@code <limits/>} stream feature (XEP-0478). Its values apply until the server next sends stream
     * features.
     */
    private Element streamLimits(InlineBindOperations sessions) {
        BareJid account = negotiation.account();
        int maxBytes = (account == null ? limits.beforeAuthentication() : limits.afterAuthentication()).maxBytes();
        Element.Builder element = Element.of("limits", "urn:xmpp:stream-limits:0");
        // Omit max-bytes for an account that may send larger stanzas than the default. Its higher limit applies only on
        // some transports, so no single value would be correct.
        if (account == null || host.maxStanzaBytes(account) <= maxBytes) {
            element.child("max-bytes", Integer.toString(maxBytes));
        }
        return element.child(
                        "idle-seconds", Long.toString(sessions.idleTimeout().toSeconds()))
                .build();
    }

    @Override
    public void child(Token.Child child) {
        switch (negotiation.phase()) {
            case BOUND -> bound(child);
            case UNBOUND -> unbound(child);
            case UNAUTHENTICATED -> unauthenticated(child);
            case HEADER -> throw new IllegalStateException("received an element before the stream header");
        }
    }

    /** Returns whether a feature has handled the element. */
    private boolean negotiate(Token.Child child) {
        for (StreamFeature feature : features) {
            if (feature.negotiate(child)) {
                return true;
            }
        }
        return false;
    }

    private void unauthenticated(Token.Child child) {
        if (negotiate(child)) {
            return;
        }
        if (child.tag().is("iq", Namespaces.CLIENT) && negotiation.mayAuthenticate()) {
            preAuthRequests.read(InboundStanzaParser.read(stream, negotiation.reader(), child), negotiation.domain());
        } else {
            preAuthRequests.refuse();
        }
    }

    private void unbound(Token.Child child) {
        if (!negotiation.closeIfRevoked() && !negotiate(child)) {
            stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "bind a resource first"));
        }
    }

    private void bound(Token.Child child) {
        StreamListener session = stream.listener();
        if (session == null) {
            throw new IllegalStateException("a bound stream has no session");
        }
        // Only elements outside jabber:client are passed to the stream features. Stanzas skip them, so that the cost
        // per stanza does not grow with the number of features.
        if (!child.tag().namespace().equals(Namespaces.CLIENT)
                && (negotiate(child) || session.nonza(child.element()))) {
            return;
        }
        Stanza stanza = InboundStanzaParser.read(stream, negotiation.reader(), child);
        if (stanza == null) {
            return;
        }
        Stanza answer =
                stanza instanceof Iq iq && iq.type() == Iq.Type.SET ? ResourceBindingFeature.replyWhenBound(iq) : null;
        if (answer != null) {
            session.answered(answer);
        } else {
            session.stanza(stanza);
        }
    }

    @Override
    public void streamEnded() {
        features.forEach(StreamFeature::streamEnded);
        negotiation.stopWatchingLogin();
        admission.finish();
        StreamListener session = stream.listener();
        StreamManagementCallbacks management = session == null ? null : session.management();
        if (management != null && management.isEnabled() && !stream.endedByPeer()) {
            admission.expectResumption(stream);
        }
    }
}

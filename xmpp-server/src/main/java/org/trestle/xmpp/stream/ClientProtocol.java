package org.trestle.xmpp.stream;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Reading;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaReader;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;
import org.trestle.xmpp.xml.StartTag;
import org.trestle.xmpp.xml.Token;

/**
 * Drives a client stream through the header, TLS, SASL and resource binding, and then handles its stanzas (RFC 6120 4
 * to 7).
 */
final class ClientProtocol implements Protocol {
    private enum State {
        /** The server waits for a stream header. */
        HEADER,
        /** The server waits for STARTTLS or SASL. */
        UNAUTHENTICATED,
        /** The server waits for resource binding or resumption. */
        UNBOUND,
        BOUND
    }

    private final CarriedStream stream;
    private final StreamHost host;
    private final ClientSettings settings;
    private final LoginAdmission admission;
    private final Sasl sasl;
    private final Acknowledgements acknowledgements;
    private final StrangerRequests strangers;

    private State state = State.HEADER;
    private @Nullable String domain;
    private @Nullable BareJid account;
    /** The number of account deletions at the start of the authentication. */
    private long deletionsSeen;

    /** The SASL mechanisms offered on this stream, or null if none were offered. */
    private @Nullable SaslOffer offer;

    private StanzaReader reader = StanzaReader.ofClient(null);

    ClientProtocol(CarriedStream stream, StreamHost host, ClientSettings settings, LoginAdmission admission) {
        this.admission = admission;
        this.stream = stream;
        this.host = host;
        this.settings = settings;
        this.acknowledgements = new Acknowledgements(stream);
        this.strangers = new StrangerRequests(stream, host);
        this.sasl = new Sasl(stream, settings.saslAttempts(), this::refused, this::authenticated);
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
            stream.drop(); // See mayResume.
            return;
        }
        ClientHeader header = ClientHeader.read(tag);
        StreamError error = header.error();
        if (error == null) {
            error = objection(header);
        }
        // The domain is recorded first, because the header that precedes an error names it.
        domain = header.domain();
        if (error != null) {
            stream.close(error);
            return;
        }
        reader = StanzaReader.ofClient(header.lang());
        state = account == null ? State.UNAUTHENTICATED : State.UNBOUND;
        String to = stream.secured() ? header.from() : null;
        offer = offer(domain);
        stream.begin(OwnHeader.toClient(stream.id(), domain, to), features());
    }

    private @Nullable StreamError objection(ClientHeader header) {
        String asked = header.domain();
        if (asked == null || !host.serves(asked)) {
            host.logins()
                    .refused(
                            stream.peer(),
                            header.from(),
                            "unknown-domain",
                            "the client requested the domain \"" + asked + "\", which is not served here");
            return StreamError.of(Condition.HOST_UNKNOWN, "this server does not serve the domain in 'to'");
        }
        if (!stream.secured() && tlsRequired() && !stream.security().canStartTls()) {
            host.logins()
                    .refused(
                            stream.peer(),
                            header.from(),
                            "tls-required",
                            "the client connected without TLS, which trestle.clients.plain-on-loopback does not allow");
            return StreamError.of(Condition.POLICY_VIOLATION, "TLS is required: use wss: or https:");
        }
        String begun = stream.security().serverName();
        if (begun != null && !begun.equals(asked) && host.serves(begun)) {
            return StreamError.of(
                    Condition.HOST_UNKNOWN, "the domain in 'to' differs from the one for which TLS was negotiated");
        }
        if (account != null && !account.domain().equals(asked)) {
            return StreamError.of(Condition.HOST_UNKNOWN, "the authenticated account belongs to another domain");
        }
        String elsewhere = host.elsewhere();
        return elsewhere == null ? null : StreamError.seeOtherHost(elsewhere, Referrals.WHY);
    }

    @Override
    public boolean mayResume() {
        return state != State.BOUND;
    }

    @Override
    public OwnHeader ownHeader() {
        return OwnHeader.toClient(stream.id(), domain, null);
    }

    private List<Element> features() {
        List<Element> features = new ArrayList<>(2);
        if (account != null) {
            features.add(Element.of("bind", Namespaces.BIND).build());
            features.add(
                    Element.of("session", Namespaces.SESSION).child("optional").build());
            features.add(Element.of("sm", Namespaces.STREAM_MANAGEMENT).build());
            features.addAll(host.features(true));
            return features;
        }
        if (stream.security().canStartTls()) {
            Element.Builder starttls = Element.of("starttls", Namespaces.TLS);
            features.add(tlsRequired() ? starttls.child("required").build() : starttls.build());
        }
        if (offer != null) {
            features.addAll(Sasl.features(offer));
        }
        features.addAll(host.features(false));
        return features;
    }

    private @Nullable SaslOffer offer(@Nullable String domain) {
        if (account != null || domain == null || (!stream.secured() && tlsRequired())) {
            return null;
        }
        return host.mechanisms().offer(domain, stream.security().sasl(!tlsRequired()));
    }

    @Override
    public void child(Token.Child child) {
        switch (state) {
            case BOUND -> bound(child);
            case UNBOUND -> unbound(child);
            case UNAUTHENTICATED -> unauthenticated(child);
            case HEADER -> throw new IllegalStateException("received an element before the stream header");
        }
    }

    private void unauthenticated(Token.Child child) {
        StartTag tag = child.tag();
        if (tag.is("starttls", Namespaces.TLS)) {
            startTls(child);
        } else if (Acknowledgements.isOne(tag)) {
            acknowledgements.failed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
        } else if (tag.is("iq", Namespaces.CLIENT) && offer != null && domain != null) {
            strangers.read(stream.read(reader, child), domain);
        } else if (!tag.namespace().equals(Namespaces.SASL)) {
            stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "authenticate first"));
        } else if (offer == null) {
            sasl.refuseWithoutTls();
        } else {
            if (tag.name().equals("auth")) {
                deletionsSeen = host.accountDeletions();
            }
            sasl.child(child, host.mechanisms(), offer);
        }
    }

    /** Negotiates STARTTLS (RFC 6120 5.4). */
    private void startTls(Token.Child child) {
        // A malformed request causes a TLS failure, not a stream error (5.4.2.2).
        if (!stream.security().canStartTls() || child.content().length > 0) {
            stream.say("<failure xmlns='" + Namespaces.TLS + "'/>");
            stream.close(null);
        } else if (stream.security().startTls(domain)) {
            state = State.HEADER;
            stream.restart();
        } else {
            stream.close(StreamError.of(
                    Condition.POLICY_VIOLATION, "nothing may follow <starttls/> until the server has answered"));
        }
    }

    private void refused(SaslStep.Failure failure, String words) {
        host.logins().refused(stream.peer(), failure.account(), failure.cause().word(), words);
    }

    private void authenticated(SaslStep.Success proven) {
        if (domain == null) {
            throw new IllegalStateException("authenticated before a header");
        }
        account = BareJid.of(proven.username(), domain);
        offer = null;
        stream.authenticated(proven.until(), proven.byToken());
        stream.largestStanza(host.largestStanza(account));
        state = State.HEADER;
        stream.restart();
    }

    /** Closes the stream if its account was deleted before it had a session, which the deletion would have ended. */
    private boolean closeIfDeleted() {
        boolean deleted = account != null && host.isDeletedSince(account, deletionsSeen);
        if (deleted) {
            stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "this account was removed"));
        }
        return deleted;
    }

    private void unbound(Token.Child child) {
        if (closeIfDeleted()) {
            return;
        }
        BareJid known = account;
        if (known != null && Acknowledgements.isOne(child.tag())) {
            managed(child.tag(), known);
            return;
        }
        Reading reading = reader.read(child);
        if (reading instanceof Reading.Refused refused && child.tag().name().equals("iq")) {
            stream.answer(refused.reply());
            return;
        }
        if (known == null
                || !(reading instanceof Reading.Valid valid)
                || !(valid.stanza() instanceof Iq iq)
                || !ResourceBinding.isAboutBind(iq)) {
            stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "bind a resource first"));
            return;
        }
        ResourceBinding.Request request = ResourceBinding.read(iq, known);
        StanzaError error = request.error();
        if (error != null) {
            stream.answer(error.error(iq));
            return;
        }
        stream.await(host.bind(stream, known, request.resource()), (result, failure) -> bindDone(iq, result));
    }

    private void bindDone(Iq iq, @Nullable BindResult result) {
        if (result instanceof BindResult.Bound bound) {
            state = State.BOUND;
            admission.established();
            host.logins().admitted(stream.peer(), bound.jid().toString(), stream.secured());
            stream.open(bound.listener(), () -> {
                host.welcome(bound.jid()).forEach(stream::answer);
                stream.answer(ResourceBinding.result(iq, bound.jid()));
            });
            closeIfDeleted();
        } else if (result instanceof BindResult.Refused refused) {
            String text = refused.error().text();
            host.logins()
                    .refused(
                            stream.peer(),
                            account == null ? null : account.toString(),
                            "no-session",
                            text == null ? refused.error().condition().elementName() : text);
            stream.answer(refused.error().error(iq));
        } else {
            stream.answer(
                    StanzaError.of(StanzaError.Condition.INTERNAL_SERVER_ERROR).error(iq));
        }
    }

    /** Before binding, the only valid stream management request is resumption (XEP-0198 3 and 5). */
    private void managed(StartTag tag, BareJid known) {
        if (!tag.name().equals("resume")) {
            acknowledgements.failed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
            return;
        }
        Acknowledgements.Resume resume = acknowledgements.resume(tag);
        if (resume != null) {
            stream.await(
                    host.resume(stream, known, resume.id(), resume.handled()),
                    (result, failure) -> resumeDone(resume.id(), result));
        }
    }

    private void resumeDone(String previous, @Nullable ResumeResult result) {
        if (result instanceof ResumeResult.Resumed resumed) {
            state = State.BOUND;
            admission.established();
            stream.open(resumed.listener(), () -> acknowledgements.resumed(previous, resumed.handled()));
        } else if (result instanceof ResumeResult.Failed failed) {
            acknowledgements.failed(failed.condition(), failed.handled());
        } else if (result instanceof ResumeResult.NotNow) {
            stream.later(stream::drop);
        } else {
            stream.close(
                    result instanceof ResumeResult.Broken broken
                            ? broken.error()
                            : StreamError.of(Condition.INTERNAL_SERVER_ERROR));
        }
    }

    private void bound(Token.Child child) {
        StreamListener session = stream.listener();
        if (session == null) {
            throw new IllegalStateException("a bound stream has no session");
        }
        if (Acknowledgements.isOne(child.tag())) {
            acknowledgements.bound(child.tag(), session.management());
            return;
        }
        if (!child.tag().namespace().equals(Namespaces.CLIENT) && session.nonza(child.element())) {
            return;
        }
        Stanza stanza = stream.read(reader, child);
        if (stanza == null) {
            return;
        }
        Stanza answer = stanza instanceof Iq iq && iq.type() == Iq.Type.SET ? ResourceBinding.afterwards(iq) : null;
        if (answer != null) {
            session.answered(answer);
        } else {
            session.stanza(stanza);
        }
    }

    @Override
    public void over() {
        sasl.over();
        admission.finish();
        StreamListener session = stream.listener();
        StreamManagement management = session == null ? null : session.management();
        if (management != null && management.isEnabled() && !stream.endedByPeer()) {
            admission.expectResumption(stream);
        }
    }

    /** Only a client on this host may omit TLS. A load balancer on loopback can relay clients from anywhere. */
    private boolean tlsRequired() {
        InetAddress address = stream.peer().getAddress();
        return settings.tlsRequired() || (address != null && !address.isLoopbackAddress());
    }
}

package org.trestle.feature.federation.connect;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.connect.ConnectionStepResult.Kind;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.ClientHeader;
import org.trestle.xmpp.stream.StreamError;

/** Negotiates a stream as the initiating server: TLS, the peer's certificate, and then SASL EXTERNAL or dialback. */
final class OutboundNegotiation implements ServerConnection.Handler {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Receives the result of each negotiation step, and then exactly one call that reports success or failure. */
    interface Result {
        void step(ConnectionStepResult step);

        void established(EstablishedStream stream);

        /**
         * @param retryWithDialback whether to reconnect and use dialback. This is the case if the peer has refused SASL
         *     EXTERNAL, because many servers then close the stream.
         */
        void failed(boolean retryWithDialback);
    }

    private enum State {
        PLAINTEXT,
        STARTTLS,
        ENCRYPTED,
        EXTERNAL,
        AUTHENTICATED,
        DIALBACK,
        FINISHED
    }

    private final S2sConnectionDependencies context;
    private final ServerConnection connection;
    private final DomainPair pair;
    private final OutboundConnector.@Nullable Verification verification;
    private final boolean useExternal;
    private final boolean useBidirectional;
    private final Result result;
    private State state = State.PLAINTEXT;
    private String streamId = "";
    private boolean bidirectional;
    private boolean offersManagement;

    OutboundNegotiation(
            S2sConnectionDependencies context,
            ServerConnection connection,
            DomainPair pair,
            OutboundConnector.@Nullable Verification verification,
            boolean useExternal,
            boolean useBidirectional,
            Result result) {
        this.context = context;
        this.connection = connection;
        this.pair = pair;
        this.verification = verification;
        this.useExternal = useExternal;
        this.useBidirectional = useBidirectional;
        this.result = result;
    }

    void start(boolean directTls) {
        connection.start(this);
        if (!connection.isOpen()) {
            return;
        }
        connection.deadline(TIMEOUT, "the negotiation did not finish within " + TIMEOUT.toSeconds() + " seconds");
        if (directTls) {
            startTls();
        } else {
            sendHeader();
        }
    }

    private void sendHeader() {
        connection.sendHeader(pair.local(), pair.remote(), null);
    }

    private void startTls() {
        state = State.ENCRYPTED;
        connection.startTls(context.tls().connect(pair));
        sendHeader();
    }

    @Override
    public void header(StartTag tag) {
        streamId = Objects.requireNonNullElse(tag.attribute("id"), "");
        if (ClientHeader.nameError(tag, Namespaces.SERVER) != null) {
            fail(Kind.TLS, "this port does not serve server-to-server streams");
        } else if (tag.attribute("version") == null) {
            fail(Kind.TLS, "the server does not support XMPP 1.0, which TLS requires");
        }
    }

    @Override
    public void element(Token.Child child) {
        Element element = child.element();
        boolean isFeatures = element.is("features", Namespaces.STREAM);
        if (state == State.PLAINTEXT && isFeatures && element.child("starttls", Namespaces.TLS) != null) {
            state = State.STARTTLS;
            connection.sendXml("<starttls xmlns='" + Namespaces.TLS + "'/>");
        } else if (state == State.STARTTLS && element.is("proceed", Namespaces.TLS)) {
            startTls();
        } else if (state == State.PLAINTEXT || state == State.STARTTLS) {
            fail(Kind.TLS, "the server does not offer STARTTLS, and this server requires encryption");
        } else if (state == State.ENCRYPTED && isFeatures) {
            SSLSession session = Objects.requireNonNull(connection.tlsSession());
            result.step(ConnectionStepResult.done(
                    Kind.TLS, "negotiated " + session.getProtocol() + " with " + session.getCipherSuite()));
            connection.await(
                    context.objection(connection.certificates(), pair.remote()),
                    objection -> checkCertificate(objection, element));
        } else if (state == State.EXTERNAL && element.is("success", Namespaces.SASL)) {
            state = State.AUTHENTICATED;
            connection.restart();
            sendHeader();
        } else if (state == State.EXTERNAL) {
            connection.close(null, ServerStreamElements.describe(element));
        } else if (state == State.AUTHENTICATED && isFeatures) {
            offersManagement = element.child("sm", Namespaces.STREAM_MANAGEMENT) != null;
            finish(EstablishedStream.EXTERNAL);
        } else if (state == State.DIALBACK
                && element.is(verification == null ? "result" : "verify", ServerStreamElements.DIALBACK)) {
            handleDialbackResult(element);
        }
    }

    private void checkCertificate(Optional<String> objection, Element features) {
        DomainRule rule = context.policy().get().rule(pair.remote());
        if (objection.isPresent() && rule.verifyCertificate()) {
            fail(Kind.CERTIFICATE, objection.get());
            return;
        }
        result.step(ConnectionStepResult.done(
                Kind.CERTIFICATE,
                objection
                        .map(text -> text + "; the rule for " + rule.domain() + " accepts any certificate")
                        .orElse("the certificate is valid for " + pair.remote())));
        if (verification != null) {
            state = State.DIALBACK;
            connection.sendXml(
                    ServerStreamElements.dialback("verify", pair, verification.streamId(), null, verification.key()));
        } else if (useExternal && offersExternal(features)) {
            // Request a bidirectional stream only if the peer's certificate is valid. Nothing else authenticates the
            // stanzas that the peer sends on this stream.
            bidirectional = useBidirectional
                    && objection.isEmpty()
                    && rule.bidirectional()
                    && (features.child("bidi", ServerStreamElements.BIDI_FEATURE) != null
                            || features.child("bidi", ServerStreamElements.BIDI) != null);
            state = State.EXTERNAL;
            connection.sendXml((bidirectional ? "<bidi xmlns='" + ServerStreamElements.BIDI + "'/>" : "")
                    + "<auth xmlns='" + Namespaces.SASL
                    + "' mechanism='EXTERNAL'>"
                    + Base64.getEncoder().encodeToString(pair.local().getBytes(StandardCharsets.UTF_8))
                    + "</auth>");
        } else {
            // Try dialback even if the stream features do not list it. Older servers announce it only by a namespace
            // declaration.
            offersManagement = features.child("sm", Namespaces.STREAM_MANAGEMENT) != null;
            state = State.DIALBACK;
            connection.sendXml(ServerStreamElements.dialback(
                    "result", pair, null, null, context.dialback().generate(pair, streamId)));
        }
    }

    private static boolean offersExternal(Element features) {
        Element mechanisms = features.child("mechanisms", Namespaces.SASL);
        return mechanisms != null
                && mechanisms.children().stream()
                        .anyMatch(each -> each.text().strip().equals(EstablishedStream.EXTERNAL));
    }

    private void handleDialbackResult(Element element) {
        boolean matches = pair.remote().equals(ClientHeader.domain(element.attribute("from")))
                && pair.local().equals(ClientHeader.domain(element.attribute("to")))
                && (verification == null || verification.streamId().equals(element.attribute("id")));
        if (matches && "valid".equals(element.attribute("type"))) {
            finish(EstablishedStream.DIALBACK);
        } else {
            fail(
                    Kind.AUTHENTICATION,
                    "dialback failed: "
                            + (element.firstChild() == null
                                    ? "the key was not confirmed"
                                    : ServerStreamElements.describe(element)));
        }
    }

    private void finish(String mechanism) {
        state = State.FINISHED;
        connection.cancelDeadline();
        connection.authenticated();
        result.step(ConnectionStepResult.done(
                Kind.AUTHENTICATION,
                pair.remote() + " has accepted " + pair.local() + " by " + mechanism
                        + (offersManagement ? ", and offers" : ", and does not offer") + " stream management"));
        result.established(new EstablishedStream(connection, pair, true, mechanism, bidirectional, offersManagement));
    }

    private void fail(Kind kind, String description) {
        state = State.FINISHED;
        result.step(ConnectionStepResult.failed(kind, description));
        connection.close(
                kind == Kind.AUTHENTICATION
                        ? null
                        : StreamError.of(StreamError.Condition.POLICY_VIOLATION, description),
                description);
        result.failed(false);
    }

    @Override
    public void closed(String reason) {
        if (state == State.FINISHED) {
            return;
        }
        String error = connection.peerError();
        boolean refusedExternal = state == State.EXTERNAL;
        boolean refused = error != null
                && Stream.of("system-shutdown", "resource-constraint", "reset", "connection-timeout")
                        .noneMatch(error::startsWith);
        Kind kind = refused ? Kind.AUTHENTICATION : state.compareTo(State.ENCRYPTED) <= 0 ? Kind.TLS : Kind.STREAM;
        state = State.FINISHED;
        // If the peer refused SASL EXTERNAL, the connection is retried with dialback. The user is shown the failure of
        // the step that got furthest. Report the refusal as a failure of the early TLS step, so that a failure of the
        // dialback retry takes precedence.
        result.step(
                refusedExternal
                        ? ConnectionStepResult.failed(Kind.TLS, "SASL EXTERNAL failed: " + reason + "; trying dialback")
                        : ConnectionStepResult.failed(kind, reason));
        result.failed(refusedExternal);
    }
}

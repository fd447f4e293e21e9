package org.trestle.feature.federation.connect;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.ClientHeader;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;

/** Negotiates a stream as the receiving server. TLS is required, and the peer authenticates by SASL EXTERNAL or dialback. */
public final class InboundNegotiation implements ServerConnection.Handler {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String MANAGEMENT = "<sm xmlns='" + Namespaces.STREAM_MANAGEMENT + "'/>";

    /** Receives the outcome of the negotiation with a connecting server. */
    public interface Listener {
        /** The listener must replace the connection's handler or close the connection before it returns. */
        void established(EstablishedStream stream, DialbackResponder dialback);

        /** Reports that a peer which claims to be {@code remote} was not authenticated. */
        void refused(String remote, String reason);
    }

    private final S2sConnectionDependencies context;
    private final ServerConnection connection;
    private final Listener listener;
    private @Nullable String local;
    private @Nullable DialbackResponder dialback;

    /**
     * The pair of domains from the stream header. It is set only if the peer's certificate is valid for the domain that
     * the peer claims, and is null otherwise.
     */
    private @Nullable DomainPair certified;

    private boolean authenticated;
    private boolean bidirectional;

    public InboundNegotiation(S2sConnectionDependencies context, ServerConnection connection, Listener listener) {
        this.context = context;
        this.connection = connection;
        this.listener = listener;
    }

    public void start() {
        connection.start(this);
        connection.deadline(TIMEOUT, "not authenticated within " + TIMEOUT.toSeconds() + " seconds");
    }

    @Override
    public void header(StartTag tag) {
        String to = ClientHeader.domain(tag.attribute("to"));
        String from = ClientHeader.domain(tag.attribute("from"));
        String streamId = StreamLevelXmlBuilder.newId();
        boolean served = to != null && context.isFederated().test(to);
        local = to;
        connection.sendHeader(served ? to : null, from, streamId);
        StreamError malformed = ClientHeader.nameError(tag, Namespaces.SERVER);
        if (malformed != null) {
            connection.close(malformed, "the stream header is invalid");
        } else if (tag.attribute("version") == null) {
            connection.fail(Condition.UNSUPPORTED_VERSION, "this server requires XMPP 1.0 and TLS");
        } else if (to == null || !served) {
            if (from != null && to != null) {
                listener.refused(from, "this server does not federate " + to);
            }
            connection.fail(Condition.HOST_UNKNOWN, "this server does not federate the domain in 'to'");
        } else if (from != null && !context.allows(from)) {
            listener.refused(from, "the federation settings do not allow this domain");
            connection.fail(Condition.POLICY_VIOLATION, "this server does not federate with " + from);
        } else if (connection.tlsSession() == null) {
            sendFeatures("<starttls xmlns='" + Namespaces.TLS + "'><required/></starttls>");
        } else {
            DialbackResponder responder = new DialbackResponder(context, connection, streamId, listener::refused);
            dialback = responder;
            if (authenticated) {
                sendFeatures(MANAGEMENT);
                finish(Objects.requireNonNull(certified), EstablishedStream.EXTERNAL, responder);
            } else if (from == null) {
                offerAuthentication(null);
            } else {
                connection.await(
                        context.objection(connection.certificates(), from),
                        objection -> offerAuthentication(objection.isEmpty() ? new DomainPair(to, from) : null));
            }
        }
    }

    /**
     * Sends the stream features for authentication. SASL EXTERNAL is offered only if the peer's certificate is valid,
     * because some servers do not fall back to dialback after EXTERNAL has failed. Stream management is included here,
     * because dialback is not followed by a stream restart that could offer it.
     */
    private void offerAuthentication(@Nullable DomainPair valid) {
        certified = valid;
        String features = "<dialback xmlns='" + ServerStreamElements.DIALBACK_FEATURE + "'/>" + MANAGEMENT;
        if (valid != null) {
            features += "<mechanisms xmlns='" + Namespaces.SASL + "'><mechanism>EXTERNAL</mechanism></mechanisms>";
        }
        sendFeatures(
                mayBeBidirectional()
                        ? features + "<bidi xmlns='" + ServerStreamElements.BIDI_FEATURE + "'/>"
                        : features);
    }

    private boolean mayBeBidirectional() {
        return certified != null
                && context.policy().get().rule(certified.remote()).bidirectional();
    }

    private void sendFeatures(String features) {
        connection.sendXml("<stream:features>" + features + "</stream:features>");
    }

    @Override
    public void element(Token.Child child) {
        StartTag tag = child.tag();
        DialbackResponder responder = dialback;
        if (responder == null) {
            if (tag.is("starttls", Namespaces.TLS)) {
                connection.sendXml("<proceed xmlns='" + Namespaces.TLS + "'/>");
                connection.startTls(context.tls().accept(local));
            } else {
                connection.fail(Condition.POLICY_VIOLATION, "this server requires TLS; use STARTTLS first");
            }
        } else if (tag.is("auth", Namespaces.SASL)) {
            authenticate(child.element());
        } else if (tag.namespace().equals(ServerStreamElements.DIALBACK)) {
            responder.handle(child.element(), pair -> finish(pair, EstablishedStream.DIALBACK, responder));
        } else if (tag.is("bidi", ServerStreamElements.BIDI) || tag.is("bidi", ServerStreamElements.BIDI_FEATURE)) {
            bidirectional = mayBeBidirectional(); // Some servers send <bidi/> in the stream feature's namespace.
        } else if (tag.namespace().equals(Namespaces.STREAM_MANAGEMENT)) {
            connection.sendXml(ServerStreamElements.management("failed", ""));
        } else {
            connection.fail(Condition.NOT_AUTHORIZED, "authenticate with SASL EXTERNAL or dialback first");
        }
    }

    /** Handles SASL EXTERNAL (XEP-0178 3). */
    private void authenticate(Element auth) {
        if (certified == null || !EstablishedStream.EXTERNAL.equals(auth.attribute("mechanism"))) {
            sendFailure("invalid-mechanism");
        } else if (!isIdentityOf(auth.text().strip(), certified.remote())) {
            sendFailure("invalid-authzid");
        } else {
            authenticated = true;
            connection.sendXml("<success xmlns='" + Namespaces.SASL + "'/>");
            connection.restart();
        }
    }

    private static boolean isIdentityOf(String response, String domain) {
        try {
            return response.isEmpty()
                    || response.equals("=")
                    || domain.equals(ClientHeader.domain(
                            new String(Base64.getDecoder().decode(response), StandardCharsets.UTF_8)));
        } catch (IllegalArgumentException notBase64) {
            return false;
        }
    }

    private void sendFailure(String condition) {
        connection.sendXml("<failure xmlns='" + Namespaces.SASL + "'><" + condition + "/></failure>");
    }

    private void finish(DomainPair pair, String mechanism, DialbackResponder responder) {
        connection.cancelDeadline();
        connection.authenticated();
        listener.established(
                new EstablishedStream(
                        connection, pair, false, mechanism, bidirectional && pair.equals(certified), true),
                responder);
    }

    @Override
    public void closed(String reason) {
        // Nothing is reported. It is normal for a stream to close before authentication, because a peer that only
        // verifies a dialback key never authenticates.
    }
}

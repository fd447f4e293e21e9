package org.trestle.bridge.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.XmlWriter;

/**
 * Keeps the session of an account, and resumes it (XEP-0198) on another node when its own fails. While it has no
 * connection, or its node has stalled, it tries one more node every half second, and uses
 * the first that accepts the login.
 */
public final class ClientLink extends FailoverLink {
    private static final Duration NEXT_NODE_DELAY = Duration.ofMillis(500);

    /** How long the link repeats a bind request before its program gets the conflict. Smack waits 5 s for the answer. */
    private static final Duration STANDBY_TIME = Duration.ofSeconds(4);

    private static final int MAX_EARLY_STANZAS = 256;
    private static final String SM = " xmlns='" + Namespaces.STREAM_MANAGEMENT + "'";
    private static final String HEARTBEAT = " " + ConnectorProtocol.HEARTBEAT_ATTRIBUTE + "='true'";

    /** Receives the events of the login, besides those of every link. */
    public interface LoginListener extends Listener {
        /** Called when a node has accepted the credentials for the first time. The caller must {@link #bind} next. */
        void authenticated();

        /**
         * Called when the first node refuses the credentials. The link is closed then.
         *
         * @param failure the SASL failure (RFC 6120 6.4.5)
         */
        void refused(Element failure);

        /** Passes on the answer to {@link #bind}. After an error, the caller may bind again. */
        void bound(Iq answer);
    }

    private final String plainResponse;
    private final LoginListener login;

    /** The stanzas that have arrived before the session was resumable, and before its owner knew of it. */
    private final List<Stanza> early = new ArrayList<>();

    /** The connection that binds, resumes or carries the session. */
    private @Nullable Connection current;

    private @Nullable Iq bindRequest;
    private @Nullable Iq bindResult;
    private @Nullable String resumptionId;
    private boolean loginReported;
    private boolean repeatsBind;
    private long bindNanos;
    private long lastBindNanos;

    /** The requests to resume whose connections were lost before their answers. Their nodes may still take the session. */
    private int abandonedResumptions;

    private boolean isResuming;
    private final ReceivedCount count = new ReceivedCount();

    /** The highest count that a node has been told. A resumption must tell it all received stanzas, and it never goes back. */
    private int reported;

    private long attemptNanos;

    /**
     * @param name identifies the account in the log
     * @param plainResponse the credentials as a response of SASL PLAIN (RFC 4616), in Base64
     */
    public ClientLink(
            Environment environment, DomainJid domain, String name, String plainResponse, LoginListener listener) {
        super(environment, NodeDialer.Port.CLIENT, domain, name, listener);
        this.plainResponse = plainResponse;
        this.login = listener;
    }

    /** Binds a resource with this request (RFC 6120 7), now or when a node is available. */
    public void bind(Iq request) {
        bindRequest = request;
        bindNanos = now();
        startSession();
    }

    @Override
    NodeConnection newConnection(NodeAddress node) {
        attemptNanos = now();
        return new Connection(node);
    }

    @Override
    Duration refusedDelay() {
        return NEXT_NODE_DELAY;
    }

    @Override
    void requestAck(NodeConnection connection, long count) {
        connection.write("<r" + SM + "/>");
    }

    @Override
    boolean needsConnection() {
        return (current == null || isStalled())
                && (connections.isEmpty() || now() - attemptNanos >= NEXT_NODE_DELAY.toNanos());
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    void checkConnections() {
        for (NodeConnection connection : List.copyOf(connections)) {
            // A resumption is silent until the cluster has declared the previous node lost.
            Duration timeout = connection == sending() || (connection == current && isRepeatedBind())
                    ? FAILOVER_TIMEOUT
                    : SILENCE_TIMEOUT;
            if (connection.isSilentFor(timeout)) {
                connection.abort("the node did not answer within " + timeout.toSeconds() + " s");
            } else if (connection == sending() && connection.isSilentFor(PROBE_AFTER)) {
                requestAck(connection, output.added());
            } else if (connection == sending()) {
                connection.write(" ");
            }
        }
        if (current != null && current.owesAnswer) {
            current.answer();
        }
        if (repeatsBind) {
            startSession();
        }
    }

    @Override
    void onConfirmed() {
        if (current != null) {
            current.answerIfAdvanced();
        }
    }

    /** Returns whether the node has answered a bind request with a conflict, which it does at once or after a probe of 2 s. */
    private boolean isRepeatedBind() {
        return resumptionId == null && bindRequest != null && current != null && current.hasReportedConflict;
    }

    @Override
    void onConnectionLost(NodeConnection connection) {
        if (connection == current) {
            abandonedResumptions += isResuming ? 1 : 0;
            isResuming = false;
            current = null;
            bindResult = null;
            early.clear();
        }
    }

    /** If another login has caused the conflict instead, the next resumption fails. */
    @Override
    boolean isTransient(StreamFailure failure) {
        if (failure.condition().equals("conflict") && abandonedResumptions > 0) {
            abandonedResumptions--;
            return true;
        }
        return super.isTransient(failure);
    }

    private void onAuthenticated(Connection connection) {
        if (current != null && !isStalled()) {
            connection.closeGracefully(); // The session's node has caught up during this login.
            return;
        }
        current = connection;
        if (isStalled()) {
            leaveStalledNode();
        }
        for (NodeConnection other : List.copyOf(connections)) {
            if (other != connection) {
                other.close(NodeConnection.CLOSED_HERE);
            }
        }
        startSession();
        if (!loginReported) {
            loginReported = true;
            login.authenticated();
        }
    }

    private void onLoginFailure(Connection connection, Element element) {
        StreamFailure failure = StreamFailure.read(element);
        if (failure.condition().equals("temporary-auth-failure")) {
            connection.close("the node cannot check the login now (" + failure + ")");
        } else if (!recordRefusal(connection)) {
            connection.close(
                    "the server has refused the login (" + failure + "), but may not be a member of the cluster");
        } else if (loginReported) {
            fail(new StreamFailure("not-authorized", "the cluster no longer accepts this login (" + failure + ")"));
        } else {
            close();
            login.refused(element);
        }
    }

    private void startSession() {
        repeatsBind = false;
        if (current != null && resumptionId != null) {
            isResuming = true;
            reported = count.received();
            current.write("<resume" + SM + XmlWriter.attribute("previd", resumptionId) + " h='"
                    + Integer.toUnsignedString(reported) + "'" + HEARTBEAT
                    + leaseRequest(false).xml() + "/>");
        } else if (current != null && bindRequest != null) {
            lastBindNanos = now();
            current.write(StanzaResendBuffer.encode(withLeaseRequest(bindRequest)));
        }
    }

    private Iq withLeaseRequest(Iq request) {
        Element.Builder bind = Element.of("bind", Namespaces.BIND);
        leaseRequest(false).attributes().forEach(bind::attribute);
        Objects.requireNonNull(request.child("bind", Namespaces.BIND))
                .children()
                .forEach(bind::child);
        return Iq.of(request.type(), request.from(), request.to(), request.id(), bind.build());
    }

    private void onStreamManagement(Connection connection, StartTag tag) {
        switch (tag.name()) {
            case "r" -> {
                connection.owesAnswer = true;
                connection.answerIfAdvanced();
            }
            case "a" -> acknowledged(tag);
            case "enabled" -> enabled(connection, tag.attribute("id"));
            case "resumed" -> {
                isResuming = false;
                acknowledged(tag);
                if (connections.contains(connection)) {
                    onAccepted(connection);
                    sendOver(connection, false);
                }
            }
            default ->
                fail(new StreamFailure(
                        "reset", "the cluster has ended this session, so stanzas may be missing; log in again"));
        }
    }

    private void enabled(Connection connection, @Nullable String id) {
        Iq result = bindResult;
        if (id == null || result == null) {
            fail(new StreamFailure("resource-constraint", "the node does not let this session resume; log in again"));
            return;
        }
        resumptionId = id;
        onAccepted(connection);
        login.bound(result);
        sendOver(connection, false);
        List.copyOf(early).forEach(each -> deliver(each, null));
        early.clear();
    }

    private void acknowledged(StartTag tag) {
        String handled = String.valueOf(tag.attribute("h"));
        // The count wraps around at 2^32 (XEP-0198 4).
        int more = handled.matches("[0-9]{1,10}") ? (int) (Long.parseLong(handled) - output.acknowledged()) : -1;
        if (more >= 0 && output.acknowledged() + more <= output.added()) {
            onAcknowledged(output.acknowledged() + more);
        } else if (more > 0 || !tag.name().equals("a")) {
            fail(new StreamFailure(
                    "undefined-condition",
                    "the node has acknowledged " + handled + " of " + output.added() + " stanzas; log in again"));
        }
    }

    private void onStanza(Connection connection, StanzaParseResult result) {
        Stanza stanza = result instanceof StanzaParseResult.Valid valid ? valid.stanza() : null;
        if (resumptionId == null && stanza != null) {
            onEarlyStanza(connection, stanza);
        } else if (resumptionId != null && isOpen()) {
            // A finishing link counts nothing, so the cluster reroutes these stanzas when the session ends.
            count.increment();
            if (stanza != null) {
                deliver(stanza, count);
            }
        }
    }

    private void onEarlyStanza(Connection connection, Stanza stanza) {
        if (bindResult == null
                && bindRequest != null
                && stanza instanceof Iq iq
                && !iq.isRequest()
                && iq.id().equals(bindRequest.id())) {
            // The next answer would take as long as this one.
            long nextAnswerNanos = now() + (now() - lastBindNanos);
            if (isConflict(iq) && nextAnswerNanos - bindNanos < STANDBY_TIME.toNanos()) {
                connection.hasReportedConflict = true;
                repeatsBind = true;
                onStandby(true);
            } else if (iq.isError()) {
                bindRequest = null;
                login.bound(iq);
            } else {
                bindResult = iq;
                connection.write("<enable" + SM + " resume='true'" + HEARTBEAT + "/>");
            }
        } else if (early.size() < MAX_EARLY_STANZAS) {
            early.add(stanza);
        } else {
            fail(new StreamFailure("resource-constraint", "too many stanzas arrived during the login; log in again"));
        }
    }

    private static boolean isConflict(Iq answer) {
        Element error = answer.isError() ? answer.child("error", Namespaces.CLIENT) : null;
        return error != null && error.child("conflict", Namespaces.STANZA_ERRORS) != null;
    }

    private enum Step {
        PLAINTEXT,
        STARTING_TLS,
        SECURED,
        LOGGING_IN,
        LOGGED_IN
    }

    private final class Connection extends NodeConnection {
        private final StanzaReader reader = StanzaReader.ofClient(null);
        private Step step = Step.PLAINTEXT;
        private boolean hasReportedConflict;
        private boolean owesAnswer;

        Connection(NodeAddress node) {
            super(node, environment);
        }

        @Override
        String header() {
            return "<?xml version='1.0'?><stream:stream xmlns='" + Namespaces.CLIENT + "' xmlns:stream='"
                    + Namespaces.STREAM + "' version='1.0'" + XmlWriter.attribute("to", server.domain()) + ">";
        }

        @Override
        void onElement(Token.Child child) {
            if (!isAuthenticated()) {
                negotiate(child);
            } else if (child.tag().namespace().equals(Namespaces.STREAM_MANAGEMENT)) {
                onStreamManagement(this, child.tag());
            } else if (child.tag().is(ConnectorProtocol.SLOWED.name(), ConnectorProtocol.NAMESPACE)) {
                onSlowed(this);
            } else if (child.tag().is(ConnectorProtocol.YIELD.name(), ConnectorProtocol.NAMESPACE)) {
                onYieldRequested();
            } else if (child.tag().namespace().equals(Namespaces.CLIENT)) {
                onStanza(this, reader.read(child));
            }
        }

        private void negotiate(Token.Child child) {
            StartTag tag = child.tag();
            boolean features = tag.is("features", Namespaces.STREAM);
            if (step == Step.PLAINTEXT && features) {
                step = Step.STARTING_TLS;
                write("<starttls xmlns='" + Namespaces.TLS + "'/>");
            } else if (step == Step.STARTING_TLS && tag.is("proceed", Namespaces.TLS)) {
                step = Step.SECURED;
                startTls();
            } else if (step == Step.SECURED && features) {
                step = Step.LOGGING_IN;
                write(Element.of("auth", Namespaces.SASL)
                        .attribute("mechanism", "PLAIN")
                        .text(plainResponse)
                        .build()
                        .toString());
            } else if (step == Step.LOGGING_IN && tag.is("success", Namespaces.SASL)) {
                step = Step.LOGGED_IN;
                restartStream();
            } else if (step == Step.LOGGING_IN && tag.is("failure", Namespaces.SASL)) {
                onLoginFailure(this, child.element());
            } else if (step == Step.LOGGED_IN && features) {
                markAuthenticated();
                onAuthenticated(this);
            } else {
                close("the node sent an unexpected <" + tag.name() + "/> during the login");
            }
        }

        /** Acknowledges only what the program has confirmed, so that the cluster reroutes the rest if the connector vanishes. */
        void answer() {
            acknowledge(count.confirmed() - reported > 0 ? count.confirmed() : reported);
        }

        /** An answer without progress would be followed by the next request at once, so it waits for the next tick. */
        void answerIfAdvanced() {
            if (owesAnswer && (count.confirmed() - reported > 0 || reported == count.received())) {
                answer();
            }
        }

        private void acknowledge(int handled) {
            owesAnswer = false;
            reported = handled;
            write("<a" + SM + " h='" + Integer.toUnsignedString(handled) + "'/>");
        }

        /** Reports the final count, so that the cluster does not deliver handled stanzas to the next session. */
        @Override
        void beforeEnd() {
            if (this == sending() && count.confirmed() - reported > 0) {
                answer();
            }
        }

        @Override
        void onClosed(String reason) {
            ClientLink.this.onClosed(this, reason);
        }
    }
}

package org.trestle.xmpp.stream.c2s;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.StreamManagementCallbacks;
import org.trestle.xmpp.stream.c2s.ClientNegotiation.Phase;

/**
 * Negotiates stream management and resumption (XEP-0198), and exchanges the acknowledgements. {@link StreamManagementCallbacks}
 * keeps the counters.
 */
final class StreamManagementFeature implements StreamFeature {
    /** The maximum length of a resumption ID, in characters. */
    static final int MAX_ID_CHARS = 4_000;

    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private final ClientNegotiation negotiation;

    StreamManagementFeature(StreamLifecycleHandler stream, ClientStreamBackend host, ClientNegotiation negotiation) {
        this.stream = stream;
        this.host = host;
        this.negotiation = negotiation;
    }

    @Override
    public boolean isAvailable() {
        StreamListener session = stream.listener();
        StreamManagementCallbacks management = session == null ? null : session.management();
        return negotiation.account() != null && (management == null || !management.isEnabled());
    }

    @Override
    public List<Element> advertise() {
        return List.of(Element.of("sm", Namespaces.STREAM_MANAGEMENT).build());
    }

    @Override
    public boolean negotiate(Token.Child child) {
        StartTag tag = child.tag();
        if (!tag.namespace().equals(Namespaces.STREAM_MANAGEMENT)) {
            return false;
        }
        BareJid account = negotiation.account();
        if (negotiation.phase() == Phase.BOUND) {
            StreamListener session = stream.listener();
            handleOnBoundStream(tag, session == null ? null : session.management());
        } else if (account != null && tag.name().equals("resume")) {
            resume(tag, account);
        } else {
            // Before binding, the only valid request is resumption by an authenticated client (XEP-0198 3 and 5).
            sendFailed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
        }
        return true;
    }

    @Override
    public boolean restartsStream() {
        return false;
    }

    /** Sends {@code <failed/>} for a request that cannot be granted (XEP-0198 3). */
    private void sendFailed(StanzaError.Condition condition, @Nullable Integer handled) {
        send(failed(condition, handled));
    }

    static Element failed(StanzaError.Condition condition, @Nullable Integer handled) {
        return Element.of("failed", Namespaces.STREAM_MANAGEMENT)
                .attribute("h", handled == null ? null : Integer.toUnsignedString(handled))
                .child(Element.of(condition.elementName(), Namespaces.STANZA_ERRORS)
                        .build())
                .build();
    }

    /** Handles a stream management element on a bound stream. */
    private void handleOnBoundStream(StartTag tag, @Nullable StreamManagementCallbacks management) {
        if (management == null) {
            sendFailed(StanzaError.Condition.FEATURE_NOT_IMPLEMENTED, null);
            return;
        }
        switch (tag.name()) {
            case "r" -> handleRequest(management);
            case "a" -> handleAcknowledgement(tag, management);
            case "enable" -> enable(tag, management);
            default -> sendFailed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
        }
    }

    /**
     * Answers an acknowledgement request with an {@code <a/>} element, once the handled stanzas would survive a failure
     * of this node.
     */
    private void handleRequest(StreamManagementCallbacks management) {
        if (management.isEnabled()) {
            management.whenDurable(count -> stream.sendXml(StreamLevelXmlBuilder.acknowledgement(count)));
        } else {
            sendFailed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
        }
    }

    private void handleAcknowledgement(StartTag tag, StreamManagementCallbacks management) {
        Integer count = parseCount(tag.attribute("h"));
        if (!management.isEnabled()) {
            sendFailed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
        } else if (count == null) {
            stream.close(StreamError.of(Condition.INVALID_XML, "the attribute 'h' must be a number"));
        } else {
            StreamError error = management.acknowledged(count);
            if (error != null) {
                stream.close(error);
            }
        }
    }

    /** Handles {@code <enable/>}. A client may enable stream management only once per stream (XEP-0198 3). */
    private void enable(StartTag tag, StreamManagementCallbacks management) {
        Element enabled = enable(management, tag.attribute("resume"), tag.attribute("max"));
        if (enabled == null) {
            sendFailed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
            stream.close(StreamError.of(Condition.POLICY_VIOLATION, "stream management is already enabled"));
        } else {
            send(enabled);
            startHeartbeatsIfRequested(tag);
        }
    }

    private void startHeartbeatsIfRequested(StartTag request) {
        if (isTrue(request.attribute(ConnectorProtocol.HEARTBEAT_ATTRIBUTE))) {
            stream.markAsConnector();
            stream.startHeartbeats();
        }
    }

    /** Enables stream management with the attributes of {@code <enable/>}. Returns the response, or null if it is already enabled. */
    static @Nullable Element enable(
            StreamManagementCallbacks management, @Nullable String resume, @Nullable String max) {
        StreamManagementCallbacks.Enabled enabled = management.enable(isTrue(resume), seconds(max));
        if (enabled == null) {
            return null;
        }
        Element.Builder answer = Element.of("enabled", Namespaces.STREAM_MANAGEMENT);
        if (enabled.id() != null) {
            answer.attribute("id", enabled.id())
                    .attribute("resume", "true")
                    .attribute("max", Integer.toString(enabled.seconds()));
        }
        return answer.build();
    }

    private void resume(StartTag tag, BareJid account) {
        String id = tag.attribute("previd");
        Integer handled = parseCount(tag.attribute("h"));
        if (id == null || id.length() > MAX_ID_CHARS || handled == null) {
            sendFailed(StanzaError.Condition.BAD_REQUEST, null);
            return;
        }
        negotiation.resumptionStarted();
        stream.leaseRequest(LeaseRequest.read(tag::attribute));
        stream.await(
                host.resume(stream, account, id, handled), (result, failure) -> resumeDone(tag, account, id, result));
    }

    private void resumeDone(StartTag request, BareJid account, String previous, @Nullable ResumeResult result) {
        if (result instanceof ResumeResult.Resumed resumed) {
            negotiation.bound();
            host.logins().admitted(stream.peer(), account.toString(), stream.secured());
            stream.open(resumed.listener(), () -> send(resumed(previous, resumed.handled())));
            negotiation.completed(this);
            negotiation.closeIfRevoked();
            startHeartbeatsIfRequested(request);
        } else if (result instanceof ResumeResult.Failed refusal) {
            negotiation.resumptionFailed();
            sendFailed(refusal.condition(), refusal.handled());
        } else {
            endAfterFailedResumption(stream, result);
        }
    }

    /**
     * Ends the stream after a resumption attempt that cannot be answered with {@code <resumed/>} or {@code <failed/>}.
     * If the client should retry on another node, the connection is dropped silently; otherwise a stream error is sent.
     */
    static void endAfterFailedResumption(StreamLifecycleHandler stream, @Nullable ResumeResult result) {
        if (result instanceof ResumeResult.NotNow) {
            stream.later(stream::drop);
        } else {
            stream.close(
                    result instanceof ResumeResult.Broken broken
                            ? broken.error()
                            : StreamError.of(Condition.INTERNAL_SERVER_ERROR));
        }
    }

    static Element resumed(String id, int handled) {
        return Element.of("resumed", Namespaces.STREAM_MANAGEMENT)
                .attribute("previd", id)
                .attribute("h", Integer.toUnsignedString(handled))
                .build();
    }

    private void send(Element element) {
        stream.sendXml(XmlWriter.text(element, Namespaces.CLIENT));
    }

    static boolean isTrue(@Nullable String value) {
        return "true".equals(value) || "1".equals(value);
    }

    /** Returns the client's preferred maximum resumption time, or 0 if it states none. */
    private static int seconds(@Nullable String max) {
        try {
            return max == null ? 0 : Math.max(0, Integer.parseInt(max));
        } catch (NumberFormatException notANumber) {
            return 0;
        }
    }

    static @Nullable Integer parseCount(@Nullable String text) {
        try {
            return text == null ? null : Integer.parseUnsignedInt(text);
        } catch (NumberFormatException notANumber) {
            return null;
        }
    }
}

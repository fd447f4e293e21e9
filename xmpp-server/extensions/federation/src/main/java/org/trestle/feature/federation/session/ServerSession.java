package org.trestle.feature.federation.session;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.connect.DialbackResponder;
import org.trestle.feature.federation.connect.EstablishedStream;
import org.trestle.feature.federation.session.FederationMeters.Event;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;

/**
 * An authenticated stream with another server, and its stream management (XEP-0198). Confined to the event loop.
 *
 * <p>Each inbound stanza of a resumable stream gets its sequence number from a journal. If the peer
 * resends stanzas after a failover, the recipients use these numbers to drop the duplicates, as they do for a resuming
 * client.
 */
public final class ServerSession implements ServerConnection.Handler, OutboundStream {
    private static final Duration NEGOTIATION_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(60);
    private static final Duration IDLE_TIMEOUT = Duration.ofHours(1);
    private static final int MAX_RESUMPTION_ID_CHARS = 4000;
    private static final int MAX_PENDING_REQUESTS = 8;

    /** The number of bytes added to the size of a non-stanza element when it is counted against the rate limit. */
    private static final int NONZA_BYTES = 20;

    private enum Management {
        OFF,
        RESUMING,
        ENABLING,
        ON
    }

    private final S2sSessionDependencies services;
    private final EstablishedStream stream;
    private final ServerConnection connection;
    private final InboundStanzaHandler inbound;
    private final Instant since;
    private @Nullable DialbackResponder dialback;
    private @Nullable Listener listener;
    private @Nullable Consumer<ServerSession> reverseOffer;
    private Management management = Management.OFF;
    private @Nullable String resumptionId;

    /** The inbound state of the stream that this server has asked to resume, until the peer answers. */
    private @Nullable InboundStreamState previousState;

    private int sent;
    private int acknowledged;
    private int pendingRequests;
    private boolean requestSkipped;
    private boolean closing;
    private long sentTotal;
    private long receivedNanos;
    private long keepAliveNanos;

    public ServerSession(S2sSessionDependencies services, EstablishedStream stream) {
        this.services = services;
        this.stream = stream;
        this.connection = stream.connection();
        this.inbound = new InboundStanzaHandler(services, connection, stream.pair());
        this.since = services.endpoints().timers().now();
        this.receivedNanos = services.nanos();
        this.keepAliveNanos = receivedNanos;
        if (!stream.initiated() || stream.bidirectional()) {
            inbound.authorize(stream.pair().remote());
        }
        services.sessions().add(this);
        connection.handler(this);
    }

    /**
     * Serves a stream that the peer has initiated.
     *
     * @param offer called once with this session if the stream is bidirectional, so that it can be used for outbound
     *     stanzas
     */
    public void accept(DialbackResponder responder, Consumer<ServerSession> offer) {
        dialback = responder;
        reverseOffer = stream.bidirectional() ? offer : null;
    }

    @Override
    public void initiate(Listener outbound, @Nullable String previousId) {
        listener = outbound;
        if (!stream.offersManagement()) {
            outbound.ready(false);
            return;
        }
        connection.deadline(NEGOTIATION_TIMEOUT, "stream management was not negotiated in time");
        if (previousId == null) {
            requestManagement();
            return;
        }
        management = Management.RESUMING;
        resumptionId = previousId;
        connection.await(services.counts().claim(key(previousId)), state -> {
            int handled = state.map(InboundStreamState::handled).orElse(0);
            // In the reverse direction, a link continues with the head of its queue and not at the handled count.
            // Without a
            // journal, a new stanza could get the number of an earlier one, so it needs another sequence ID.
            previousState = state.filter(InboundStreamState::hasJournal)
                    .orElseGet(() ->
                            InboundStreamState.ofCount(key(previousId) + '-' + StreamLevelXmlBuilder.newId(), handled));
            connection.sendXml(ServerStreamElements.management(
                    "resume", ServerStreamElements.attribute("previd", previousId) + count(handled)));
        });
    }

    @Override
    public void listen(Listener outbound) {
        listener = outbound;
    }

    private void requestManagement() {
        management = Management.ENABLING;
        resumptionId = null;
        connection.sendXml(ServerStreamElements.management("enable", " resume='true'"));
    }

    private String key(String id) {
        return ReplicatedHandledStanzaCounts.key(stream.pair().remote(), id);
    }

    private static String count(int handled) {
        return " h='" + Integer.toUnsignedString(handled) + '\'';
    }

    @Override
    public void header(StartTag tag) {
        connection.fail(Condition.BAD_FORMAT, "the stream was restarted after authentication");
    }

    @Override
    public void element(Token.Child child) {
        StartTag tag = child.tag();
        if (tag.namespace().equals(Namespaces.STREAM_MANAGEMENT)) {
            handleManagement(tag);
        } else if (dialback != null && tag.namespace().equals(ServerStreamElements.DIALBACK)) {
            dialback.handle(child.element(), pair -> inbound.authorize(pair.remote()));
        } else if (!tag.is("features", Namespaces.STREAM)) {
            offerReverseDirection();
            inbound.handle(child);
            return;
        }
        inbound.applyRateLimit(NONZA_BYTES + child.content().length);
    }

    /**
     * Makes a bidirectional stream available for outbound stanzas, at most once. Called when the peer has negotiated
     * stream management, or has sent its first stanza without it.
     */
    private void offerReverseDirection() {
        Consumer<ServerSession> offer = reverseOffer;
        if (offer != null) {
            reverseOffer = null;
            offer.accept(this);
        }
    }

    private void handleManagement(StartTag tag) {
        String name = tag.name();
        boolean mayNegotiate = !stream.initiated() && management == Management.OFF;
        if (management == Management.ON && name.equals("r")) {
            answerRequest();
        } else if (management == Management.ON && name.equals("a")) {
            handleAcknowledgement(handledCount(tag));
        } else if (mayNegotiate && name.equals("enable")) {
            enable(isTrue(tag.attribute("resume")));
        } else if (mayNegotiate && name.equals("resume") && inbound.total() == 0) {
            resume(Objects.requireNonNullElse(tag.attribute("previd"), ""), handledCount(tag));
        } else if (management == Management.ENABLING && name.equals("enabled")) {
            String id = tag.attribute("id");
            boolean resumable = isTrue(tag.attribute("resume")) && id != null && id.length() <= MAX_RESUMPTION_ID_CHARS;
            startManagement(resumable ? id : null, null, 0);
        } else if (management == Management.RESUMING && (name.equals("resumed") || name.equals("failed"))) {
            handleResumptionResult(name.equals("resumed"), handledCount(tag));
        } else if (management == Management.ENABLING && name.equals("failed")) {
            management = Management.OFF;
            connection.cancelDeadline();
            Objects.requireNonNull(listener).ready(false);
        } else {
            connection.fail(Condition.BAD_FORMAT, "unexpected stream management element");
        }
    }

    private static boolean isTrue(@Nullable String value) {
        return "true".equals(value) || "1".equals(value);
    }

    private static @Nullable Integer handledCount(StartTag tag) {
        try {
            return Integer.parseUnsignedInt(String.valueOf(tag.attribute("h")));
        } catch (NumberFormatException invalid) {
            return null;
        }
    }

    private void enable(boolean resumable) {
        if (!resumable) {
            connection.sendXml(ServerStreamElements.management("enabled", ""));
            startManagement(null, null, 0);
            return;
        }
        // Replicate the stream's ID to the standby node before confirming it, so that the peer can resume the stream
        // even if this node fails.
        String id = StreamLevelXmlBuilder.newId();
        CompletableFuture<Boolean> replicated = new CompletableFuture<>();
        services.counts().replicate(key(id), 0, () -> replicated.complete(true));
        connection.deadline(NEGOTIATION_TIMEOUT, "the cluster did not answer; connect again");
        connection.await(replicated, done -> {
            connection.sendXml(ServerStreamElements.management(
                    "enabled", " resume='true'" + ServerStreamElements.attribute("id", id)));
            startManagement(id, null, 0);
        });
    }

    private void resume(String id, @Nullable Integer peerCount) {
        management = Management.RESUMING;
        connection.await(services.counts().claim(key(id)), state -> {
            management = Management.OFF;
            if (state.isEmpty() || peerCount == null) {
                connection.sendXml("<failed xmlns='" + Namespaces.STREAM_MANAGEMENT + "'><item-not-found xmlns='"
                        + Namespaces.STANZA_ERRORS + "'/></failed>");
            } else {
                connection.sendXml(ServerStreamElements.management(
                        "resumed",
                        ServerStreamElements.attribute("previd", id)
                                + count(state.get().handled())));
                startManagement(id, state.get(), peerCount);
            }
        });
    }

    private void handleResumptionResult(boolean resumed, @Nullable Integer peerCount) {
        InboundStreamState previous = previousState;
        previousState = null;
        boolean plausible =
                peerCount != null && Objects.requireNonNull(listener).previousCount(peerCount);
        if (!resumed) {
            requestManagement();
        } else if (plausible && peerCount != null) {
            startManagement(resumptionId, previous, peerCount);
        } else {
            connection.fail(Condition.UNDEFINED_CONDITION, "the handled count of the resumed stream is impossible");
        }
    }

    /** @param previous the state of the stream that is resumed, or null for a new one */
    private void startManagement(@Nullable String id, @Nullable InboundStreamState previous, int outboundCount) {
        boolean resumed = previous != null;
        management = Management.ON;
        resumptionId = id;
        sent = outboundCount;
        acknowledged = outboundCount;
        inbound.startCounting(id == null ? null : key(id), previous);
        if (id != null) {
            services.counts().attach(key(id), this);
        }
        if (previous != null) {
            services.meters().count(Event.RESUMED);
            inbound.onResumed(previous.hasJournal() && !stream.initiated());
        }
        connection.cancelDeadline();
        if (stream.initiated()) {
            Objects.requireNonNull(listener).ready(resumed);
        } else {
            offerReverseDirection();
        }
    }

    private void answerRequest() {
        if (pendingRequests >= MAX_PENDING_REQUESTS) {
            requestSkipped = true;
            return;
        }
        pendingRequests++;
        acknowledge(() -> {
            pendingRequests--;
            if (requestSkipped) {
                requestSkipped = false;
                answerRequest();
            }
        });
    }

    /**
     * Sends an acknowledgement with the handled count, and then runs {@code then}. It first waits until both the
     * handled stanzas and the count would survive a failure of this node.
     */
    private void acknowledge(Runnable then) {
        int handled = inbound.received();
        inbound.whenCountIsSafe(() -> {
            connection.sendXml(ServerStreamElements.management("a", count(handled)));
            then.run();
        });
    }

    void replicateSnapshot() {
        inbound.replicateSnapshot();
    }

    private void handleAcknowledgement(@Nullable Integer count) {
        if (count == null || count - acknowledged > sent - acknowledged) {
            connection.fail(
                    Condition.UNDEFINED_CONDITION,
                    "the handled count is invalid or higher than the number of stanzas sent");
        } else if (count - acknowledged >= 0) {
            int stanzas = count - acknowledged;
            acknowledged = count;
            if (listener != null) {
                listener.acknowledged(stanzas);
            }
        }
    }

    @Override
    public void send(Stanza stanza) {
        sent++;
        sentTotal++;
        services.meters().count(Event.STANZA_SENT);
        connection.send(stanza);
    }

    @Override
    public void requestAcknowledgement() {
        connection.sendXml(ServerStreamElements.management("r", ""));
    }

    @Override
    public boolean isWritable() {
        return !closing && connection.isWritable();
    }

    @Override
    public boolean isOpen() {
        return !closing && connection.isOpen();
    }

    @Override
    public boolean isInitiated() {
        return stream.initiated();
    }

    @Override
    public boolean isManaged() {
        return management == Management.ON;
    }

    @Override
    public @Nullable String resumptionId() {
        return isManaged() ? resumptionId : null;
    }

    public EstablishedStream stream() {
        return stream;
    }

    public Instant since() {
        return since;
    }

    public long stanzasSent() {
        return sentTotal;
    }

    public long stanzasReceived() {
        return inbound.total();
    }

    /** Returns the remote domains of the stream. */
    public Set<String> remoteDomains() {
        return inbound.domains().isEmpty() ? Set.of(stream.pair().remote()) : inbound.domains();
    }

    /** Sends a keepalive or closes an idle stream when that is due. Called about once a second. */
    public void tick(long now) {
        inbound.tick();
        if (connection.receivedSinceLastCheck()) {
            receivedNanos = now;
        }
        if (listener == null && now - receivedNanos > IDLE_TIMEOUT.toNanos()) {
            closeGracefully(null, "the stream was idle");
        } else if (now - keepAliveNanos > KEEPALIVE_INTERVAL.toNanos()) {
            keepAliveNanos = now;
            connection.sendXml(" ");
        }
    }

    /**
     * Ends the stream without losing inbound stanzas. With stream management, a final acknowledgement tells the peer
     * which stanzas were handled. Without it, the server keeps handling stanzas until the peer closes its side.
     */
    @Override
    public void closeGracefully(@Nullable StreamError error, String reason) {
        if (closing) {
            return;
        }
        closing = true;
        if (!isManaged()) {
            connection.closeOutput(error);
            return;
        }
        if (!connection.isOpen()) {
            return; // The peer has left, and the stream ends behind its last stanza.
        }
        connection.pause(this);
        connection.deadline(Duration.ofSeconds(1), reason);
        acknowledge(() -> connection.close(error, reason));
    }

    @Override
    public void close(StreamError error) {
        connection.close(error, String.valueOf(error.text()));
    }

    @Override
    public void abort(String reason) {
        connection.abort(reason);
    }

    @Override
    public void writable() {
        if (listener != null) {
            listener.writable();
        }
    }

    @Override
    public void closed(String reason) {
        services.sessions().remove(this);
        String id = resumptionId();
        if (id != null) {
            services.counts().detach(key(id), this);
            inbound.recordFinalCount();
        }
        notifyListener(reason);
    }

    /** A stream that is closing has sent its final count. Stanzas behind an unfinished negotiation are resent. */
    @Override
    public boolean wantsLastInput() {
        return !(closing && isManaged()) && (management == Management.OFF || isManaged());
    }

    @Override
    public void outputLost(String reason) {
        reverseOffer = null;
        notifyListener(reason);
        listener = null;
    }

    private void notifyListener(String reason) {
        String error = connection.peerError();
        if (listener != null) {
            listener.closed(
                    reason,
                    error != null
                            && Stream.of(
                                            "policy-violation",
                                            "invalid-",
                                            "bad-",
                                            "not-well-formed",
                                            "improper-",
                                            "restricted-",
                                            "unsupported-",
                                            "host-")
                                    .anyMatch(error::startsWith));
        }
    }
}

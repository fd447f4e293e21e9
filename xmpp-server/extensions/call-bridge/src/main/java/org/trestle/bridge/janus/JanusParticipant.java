package org.trestle.bridge.janus;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.bridge.call.CallParticipant;
import org.trestle.bridge.call.HostedCall;
import org.trestle.bridge.janus.SdpSanitizer.MalformedSdpException;
import org.trestle.bridge.janus.api.JanusException;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * One generation of a participant's two connections to a Janus room. It handles the browser's requests and publishes the
 * browser's media. A failure of the current generation asks the browser to rejoin, and that of a replacement ends only itself.
 * The protocol is described in docs/reference/spaces-protocol.md. Confined to the event loop.
 */
final class JanusParticipant {
    static final String NAMESPACE = "urn:trestle:calls:media:0";

    /**
     * The maximum number of publish requests in one session. More than one is allowed because a failover can duplicate
     * a request. The number is limited because each duplicate stays in memory until Janus answers.
     */
    static final int MAX_PUBLISH_REQUESTS = 5;

    /**
     * How long a screen stays subscribed after its sharing has ended. Each change sends a complete offer to every other
     * participant, so one participant must not be able to cause changes in quick succession.
     */
    static final Duration SCREEN_LINGER = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(JanusParticipant.class);
    private static final List<String> REQUESTS = List.of("publish", "answer", "candidate", "view", "switch", "discard");
    private static final int MAX_TILE_PIXELS = 9999;

    final CallParticipant participant;

    /** Starts at 0 with each join, and grows when the browser replaces its connections. */
    final int generation;

    private final JanusRoom room;
    private final HostedCall call;
    private final FeedSubscription subscription;
    private @Nullable MediaConnection sending;

    /** Janus's SDP answer to the browser's offer. It is kept so that a duplicate request gets the same answer. */
    private @Nullable CompletionStage<String> answer;

    private int publishRequests;
    private boolean answered;
    private boolean offersScreen;
    private boolean wasSharing;
    private @Nullable Future<?> screenEnd;
    private boolean mutedInJanus;
    private boolean awaitsPredecessor;
    private boolean closed;

    JanusParticipant(JanusRoom room, CallParticipant participant, int generation) {
        this.generation = generation;
        this.room = room;
        this.call = room.call;
        this.participant = participant;
        this.wasSharing = participant.state().screen();
        this.subscription = new FeedSubscription(room, this);
    }

    /** Returns the request in an IQ, or null if it does not belong to this protocol. */
    static @Nullable Element requestOf(Iq iq) {
        return REQUESTS.stream()
                .map(name -> iq.child(name, NAMESPACE))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Returns the ID of the feed in Janus. Pages know a feed only by the participant's session ID. */
    String feed() {
        return generation == 0 ? participant.session() : participant.session() + "." + generation;
    }

    static String sessionOf(String feed) {
        int dot = feed.indexOf('.');
        return dot < 0 ? feed : feed.substring(0, dot);
    }

    static Element.Builder element(String name) {
        return Element.of(name, NAMESPACE);
    }

    void handle(Iq iq, Element request) {
        try {
            if (closed) {
                call.refuse(iq, StanzaError.of(Condition.CONFLICT, "this session has ended; join again"));
                return;
            }
            switch (request.name()) {
                case "publish" -> publish(iq, SdpSanitizer.offer(request.text()));
                case "answer" -> reply(iq, subscription.answer(number(request, "version", 999_999), request.text()));
                case "candidate" -> candidate(iq, request);
                case "switch" -> {
                    room.switchTo(this);
                    call.send(iq.result());
                }
                case "discard" -> discard(iq);
                default -> view(iq, request);
            }
        } catch (MalformedSdpException malformed) {
            call.refuseInvalid(participant, iq, "the request is malformed: " + malformed.getMessage());
        }
    }

    private void discard(Iq iq) {
        if (room.isCurrent(this)) {
            call.refuse(iq, StanzaError.of(Condition.CONFLICT, "only a replacement can be discarded"));
        } else {
            close();
            call.send(iq.result());
        }
    }

    private void publish(Iq iq, String offer) {
        if (publishRequests == MAX_PUBLISH_REQUESTS) {
            call.refuseInvalid(participant, iq, "this session has already sent its offer; join again to send another");
            return;
        }
        publishRequests++;
        if (answer == null) {
            MediaConnection connection = new MediaConnection(room, this, "send");
            sending = connection;
            offersScreen = SdpSanitizer.offersScreen(offer);
            answer = connection
                    .message(
                            Map.of("request", "joinandconfigure", "ptype", "publisher", "room", room.id, "id", feed()),
                            Map.of("type", "offer", "sdp", offer, "rid_order", "lmh"))
                    .thenCompose(joined -> {
                        answered = true;
                        // If the participant is muted, apply the mute in Janus before the browser gets the SDP answer,
                        // so that no audio leaks.
                        return enforceMute().thenApply(done -> joined.sdp());
                    });
            updateSubscription();
        }
        answer.whenComplete((sdp, failure) -> {
            if (failure == null) {
                call.send(iq.result(
                        element("answer").text(withoutCarriageReturns(sdp)).build()));
            } else {
                refuse(iq, failure);
            }
        });
    }

    /**
     * Removes the carriage returns from SDP before it is sent in a stanza. XML parsers would turn CRLF into LF anyway,
     * and the browser client restores CRLF.
     */
    static String withoutCarriageReturns(String sdp) {
        return sdp.replace("\r", "");
    }

    private void candidate(Iq iq, Element request) throws MalformedSdpException {
        String candidate = SdpSanitizer.candidate(request.text());
        MediaConnection connection = switch (String.valueOf(request.attribute("connection"))) {
            case "send" -> sending;
            case "receive" -> subscription.connection();
            default -> null;
        };
        if (connection == null) {
            throw new MalformedSdpException("the candidate names no existing connection");
        }
        if (connection.addCandidate(candidate)) {
            call.send(iq.result());
        } else {
            String reason = "a connection has at most " + MediaConnection.MAX_CANDIDATES + " candidates";
            call.refuse(iq, StanzaError.of(Condition.POLICY_VIOLATION, reason));
        }
    }

    private void view(Iq iq, Element request) throws MalformedSdpException {
        List<Element> tiles = request.children();
        if (tiles.size() > 2 * room.capacity) {
            throw new MalformedSdpException("it has more tiles than a call has videos");
        }
        Map<FeedSubscription.FeedStream, Integer> heights = new HashMap<>();
        for (Element tile : tiles) {
            JanusParticipant publisher = room.participant(String.valueOf(tile.attribute("feed")));
            int height = number(tile, "height", MAX_TILE_PIXELS);
            if (publisher != null) {
                boolean isScreen = FeedSource.SCREEN.protocolName().equals(tile.attribute("source"));
                heights.put(
                        new FeedSubscription.FeedStream(
                                publisher.feed(), isScreen ? FeedSource.SCREEN : FeedSource.CAMERA),
                        height);
            }
        }
        subscription.view(heights, number(request, "loss", 100));
        call.send(iq.result());
    }

    private static int number(Element element, String attribute, int max) throws MalformedSdpException {
        String text = String.valueOf(element.attribute(attribute));
        if (!text.matches("[0-9]{1,6}") || Integer.parseInt(text) > max) {
            throw new MalformedSdpException(attribute + " must be a number from 0 to " + max);
        }
        return Integer.parseInt(text);
    }

    private void reply(Iq iq, CompletionStage<?> outcome) {
        outcome.whenComplete((done, failure) -> {
            if (failure == null) {
                call.send(iq.result());
            } else {
                refuse(iq, failure);
            }
        });
    }

    /**
     * Answers a failed request with an error, and closes the participant's peer connections, because the browser
     * rejoins after such an error.
     */
    private void refuse(Iq iq, Throwable failure) {
        Throwable cause = FailureCauses.cause(failure);
        if (cause instanceof JanusException refusal && refusal.isInvalidSdp()) {
            call.refuseInvalid(participant, iq, "the media server rejected the session description");
        } else {
            call.refuse(iq, StanzaError.of(Condition.RESOURCE_CONSTRAINT, "the media server is not ready; join again"));
        }
        if (!closed) {
            log.warn(
                    "call {}: no media for {}: {}", call.id(), participant.jid().bare(), cause.getMessage());
            close();
        }
    }

    /**
     * Makes Janus drop the audio of a participant who is shown as muted, even if the participant's browser keeps
     * sending audio.
     */
    CompletionStage<?> enforceMute() {
        boolean mute = !participant.state().audio();
        if (sending == null || !answered || mute == mutedInJanus) {
            return CompletableFuture.completedFuture(null);
        }
        mutedInJanus = mute;
        return sending.message(Map.of(
                        "request",
                        "moderate",
                        "room",
                        room.id,
                        "id",
                        feed(),
                        "mid",
                        FeedSource.MICROPHONE.mid(),
                        "mute",
                        mute))
                .whenComplete((done, failure) -> failIf(failure));
    }

    boolean isPublishing() {
        return sending != null && sending.isConnected() && !awaitsPredecessor;
    }

    /**
     * Closes the previous generation, and offers this feed to the others once Janus has ended that one. A detach takes effect only
     * after its answer, so Janus could reuse the old sections without the inactive offer that {@link FeedSubscription} needs.
     */
    void succeed(JanusParticipant predecessor) {
        MediaConnection old = predecessor.sending;
        CompletionStage<?> unpublished = old == null || !old.isConnected()
                ? CompletableFuture.completedFuture(null)
                : old.message(Map.of("request", "unpublish"));
        awaitsPredecessor = true;
        // A failure means that Janus has ended the old feed by itself.
        unpublished.whenComplete((done, failure) -> {
            predecessor.close();
            awaitsPredecessor = false;
            room.publishersChanged();
        });
    }

    /** Returns whether the others should receive the participant's screen. Its presence alone does not prove that it has one. */
    boolean sharesScreen() {
        return offersScreen && (participant.state().screen() || wasSharing);
    }

    /** Applies a change of the participant's presence. */
    void stateChanged() {
        enforceMute();
        if (screenEnd != null && participant.state().screen()) {
            screenEnd.cancel(false);
            screenEnd = null;
        } else if (screenEnd == null && wasSharing && !participant.state().screen()) {
            screenEnd = room.backend.loop.schedule(this::endScreen, SCREEN_LINGER.toMillis(), TimeUnit.MILLISECONDS);
        }
        wasSharing |= participant.state().screen();
        room.publishersChanged();
    }

    private void endScreen() {
        screenEnd = null;
        wasSharing = false;
        room.publishersChanged();
    }

    void connected(MediaConnection connection) {
        if (connection == sending) {
            room.publishersChanged();
        } else {
            updateSubscription();
        }
    }

    /**
     * Updates the subscription to the other participants' media. Nothing is subscribed until this participant has sent
     * its own SDP offer, which shows that its browser is ready for requests.
     */
    void updateSubscription() {
        if (sending != null && !closed) {
            subscription.update();
        }
    }

    /** Sends an IQ request to the participant's browser. The response carries no information and is ignored. */
    void send(Element.Builder request) {
        Element element = request.attribute("session", participant.session())
                .attribute("generation", generation == 0 ? null : String.valueOf(generation))
                .build();
        call.send(Iq.of(
                Iq.Type.SET, call.jid(), participant.jid(), UUID.randomUUID().toString(), element));
    }

    /**
     * Handles the loss of the Janus process by asking the participant to rejoin. A participant that has not published
     * media yet is unaffected, because it can use the restarted Janus.
     */
    void janusLost() {
        if (sending != null && !closed) {
            abort();
        }
    }

    void failIf(@Nullable Throwable failure) {
        if (failure != null) {
            fail(String.valueOf(FailureCauses.cause(failure).getMessage()));
        }
    }

    void fail(String reason) {
        if (!closed) {
            if (room.isCurrent(this)) {
                log.info(
                        "call {}: {} must rejoin: {}",
                        call.id(),
                        participant.jid().bare(),
                        reason);
            }
            abort();
        }
    }

    private void abort() {
        close();
        if (room.isCurrent(this)) {
            call.requestRejoin(participant);
        }
    }

    void close() {
        if (!closed) {
            closed = true;
            subscription.close();
            if (sending != null) {
                sending.close();
            }
        }
    }
}

package org.trestle.node.bridge.janus;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.node.bridge.call.CallParticipant;
import org.trestle.node.bridge.call.HostedCall;
import org.trestle.node.bridge.janus.SdpSanitizer.MalformedSdpException;
import org.trestle.node.bridge.janus.api.JanusException;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * A participant's session in a room, from one join to the next. It handles the page's requests and publishes the page's media. Every failure ends the
 * session with a request to rejoin. The protocol is described in docs/reference/media-protocol.md. Confined to the event loop.
 */
final class JanusParticipant {
    static final String NAMESPACE = "urn:trestle:calls:media:0";

    /** A failover can duplicate a request. The bridge keeps each duplicate until Janus answers, and repeats the answer. */
    static final int MAX_PUBLISH_REQUESTS = 5;

    private static final Logger log = LoggerFactory.getLogger(JanusParticipant.class);
    private static final List<String> REQUESTS = List.of("publish", "answer", "candidate", "view");
    private static final int MAX_TILE_PIXELS = 9999;

    final CallParticipant participant;

    private final JanusRoom room;
    private final HostedCall call;
    private final FeedSubscription subscription;
    private @Nullable MediaConnection sending;

    /** Janus's answer to the page's offer, which is repeated if the request arrives twice. */
    private @Nullable CompletionStage<String> answer;

    private int publishRequests;
    private boolean answered;
    private boolean mutedInJanus;
    private boolean closed;

    JanusParticipant(JanusRoom room, CallParticipant participant) {
        this.room = room;
        this.call = room.call;
        this.participant = participant;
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
                default -> view(iq, request);
            }
        } catch (MalformedSdpException malformed) {
            call.refuseInvalid(participant, iq, "the request is malformed: " + malformed.getMessage());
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
            answer = connection
                    .message(
                            Map.of(
                                    "request",
                                    "joinandconfigure",
                                    "ptype",
                                    "publisher",
                                    "room",
                                    room.id,
                                    "id",
                                    participant.session()),
                            Map.of("type", "offer", "sdp", offer, "rid_order", "lmh"))
                    .thenCompose(joined -> {
                        answered = true;
                        // The page gets the answer only when a mute is in force, so no audio slips through.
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

    /** XML parsers turn CRLF into LF anyway, and the page restores it. */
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
        if (tiles.size() > room.capacity) {
            throw new MalformedSdpException("it has more tiles than a call has participants");
        }
        Map<String, Integer> heights = new HashMap<>();
        for (Element tile : tiles) {
            String feed = String.valueOf(tile.attribute("feed"));
            int height = number(tile, "height", MAX_TILE_PIXELS);
            if (room.hasFeed(feed)) {
                heights.put(feed, height);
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

    /** The page rejoins after a refusal, so the connections are discarded. */
    private void refuse(Iq iq, Throwable failure) {
        Throwable cause = unwrap(failure);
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

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Makes Janus drop the audio of a participant who is shown as muted, whatever the participant's page sends. */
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
                        participant.session(),
                        "mid",
                        SdpSanitizer.AUDIO_MID,
                        "mute",
                        mute))
                .whenComplete((done, failure) -> failIf(failure));
    }

    boolean isPublishing() {
        return sending != null && sending.isConnected();
    }

    void connected(MediaConnection connection) {
        if (connection == sending) {
            room.publishersChanged();
        }
    }

    /** A participant receives media once it has made its offer, which shows that its page is listening. */
    void updateSubscription() {
        if (sending != null && !closed) {
            subscription.update();
        }
    }

    /** Sends the page a request. The page's acknowledgement carries no information. */
    void send(Element.Builder request) {
        Element element = request.attribute("session", participant.session()).build();
        call.send(Iq.of(
                Iq.Type.SET, call.jid(), participant.jid(), UUID.randomUUID().toString(), element));
    }

    /** A participant that has published nothing yet can use the next Janus. */
    void janusLost() {
        if (sending != null && !closed) {
            close();
            call.requestRejoin(participant);
        }
    }

    void failIf(@Nullable Throwable failure) {
        if (failure != null) {
            fail(String.valueOf(unwrap(failure).getMessage()));
        }
    }

    void fail(String reason) {
        if (!closed) {
            log.info("call {}: {} must rejoin: {}", call.id(), participant.jid().bare(), reason);
            close();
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

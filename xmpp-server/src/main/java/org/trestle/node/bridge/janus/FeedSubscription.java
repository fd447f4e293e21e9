package org.trestle.node.bridge.janus;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.node.bridge.call.CallParticipant;
import org.trestle.node.bridge.janus.LayerSelector.Layer;
import org.trestle.node.bridge.janus.SdpSanitizer.MalformedSdpException;
import org.trestle.node.bridge.janus.api.JanusException;
import org.trestle.node.bridge.janus.api.JanusMessage;
import org.trestle.xmpp.xml.Element;

/**
 * Subscribes one participant to the media feeds of all other participants, and selects the simulcast layer of each
 * feed. Confined to the bridge's event loop.
 *
 * <p>Only one subscription change is in flight at a time, from the request to Janus until the browser's SDP answer, so
 * Janus never has to postpone an offer. A participant's departure needs no renegotiation, because Janus reuses the
 * freed SDP media sections for the next feed.
 */
final class FeedSubscription {
    /**
     * How long to wait for the browser's SDP answer. It is longer than a browser can be disconnected and still resume
     * its XMPP session.
     */
    static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(40);

    /**
     * How long a camera's simulcast layer may deliver no packets before Janus forwards a lower layer. Screen sharing
     * has a separate, longer timeout, because an unchanged screen sends only one frame per second.
     */
    private static final int CAMERA_FALLBACK_MICROS = 500_000;

    private static final int SCREEN_FALLBACK_MICROS = 2_000_000;

    /** The assumed display height of a participant's video until the browser has reported the actual height. */
    private static final int DEFAULT_TILE_PIXELS = 180;

    private record Choice(Layer layer, boolean isScreen) {}

    private final JanusRoom room;
    private final JanusParticipant owner;
    private final LayerSelector selector;

    /** The SDP media ID (mid) of the video of each subscribed feed. */
    private final Map<String, String> videoMids = new HashMap<>();

    /** The simulcast layer that was requested from Janus for each video. */
    private final Map<String, Choice> choices = new HashMap<>();

    private final Set<String> subscribed = new HashSet<>();
    private Map<String, Integer> heights = Map.of();
    private @Nullable MediaConnection connection;
    private @Nullable String unansweredOffer;
    private @Nullable Future<?> answerTimeout;
    private int version;
    private boolean busy;
    private boolean closed;

    FeedSubscription(JanusRoom room, JanusParticipant owner) {
        this.room = room;
        this.owner = owner;
        this.selector = new LayerSelector(room.backend.nanoTime.getAsLong());
    }

    @Nullable
    MediaConnection connection() {
        return connection;
    }

    /**
     * Subscribes to new feeds, or otherwise updates the simulcast layers. Does nothing while an earlier change is in
     * flight, because the completion of that change calls this method again.
     */
    void update() {
        if (busy || closed) {
            return;
        }
        List<CallParticipant> others = others();
        List<String> missing = others.stream()
                .map(CallParticipant::session)
                .filter(feed -> !subscribed.contains(feed))
                .toList();
        if (!missing.isEmpty()) {
            subscribe(missing);
        } else if (connection != null) {
            selectLayers(connection, others);
        }
    }

    private List<CallParticipant> others() {
        return room.publishers().stream()
                .filter(publisher -> publisher != owner.participant)
                .toList();
    }

    private void subscribe(List<String> feeds) {
        busy = true;
        if (connection == null) {
            connection = new MediaConnection(room, owner, "receive");
        }
        List<Map<String, String>> streams =
                feeds.stream().map(feed -> Map.of("feed", feed)).toList();
        Map<String, ?> request = version > 0
                ? Map.of("request", "subscribe", "streams", streams)
                : Map.of(
                        "request",
                        "join",
                        "ptype",
                        "subscriber",
                        "room",
                        room.id,
                        "streams",
                        streams,
                        "autoupdate",
                        false);
        connection.message(request).whenComplete((offer, failure) -> {
            if (failure == null) {
                offer(feeds, offer);
            } else if (JanusParticipant.unwrap(failure) instanceof JanusException refusal && refusal.isUnknownFeed()) {
                retryWithoutDeparted(feeds);
            } else {
                owner.failIf(failure);
            }
        });
    }

    /**
     * Retries a refused subscription without the feeds that have ended, because Janus refuses the whole request if one
     * feed is gone. If no feed has ended, the participant's session fails.
     */
    private void retryWithoutDeparted(List<String> feeds) {
        if (others().stream().map(CallParticipant::session).toList().containsAll(feeds)) {
            owner.fail("Janus does not know a feed that it has announced");
        } else {
            finish();
        }
    }

    private void offer(List<String> requested, JanusMessage message) {
        if (closed) {
            return;
        }
        subscribed.removeIf(feed -> !room.hasFeed(feed));
        subscribed.addAll(requested);
        if (message.sdp().isEmpty()) {
            finish(); // Janus sent no offer, because the requested feeds have no media streams.
            return;
        }
        String sdp = SdpSanitizer.withUniformOpus(message.sdp());
        Element.Builder offer = JanusParticipant.element("offer").attribute("version", String.valueOf(++version));
        videoMids.clear();
        for (JanusMessage stream : message.pluginData().objects("streams")) {
            String feed = stream.text("feed_id");
            if (!feed.isEmpty()) {
                offer.child(JanusParticipant.element("stream")
                        .attribute("mid", stream.text("mid"))
                        .attribute("feed", feed)
                        .build());
                if (stream.text("type").equals("video")) {
                    videoMids.put(feed, stream.text("mid"));
                }
            }
        }
        choices.keySet().retainAll(videoMids.keySet());
        unansweredOffer = sdp;
        answerTimeout = room.backend.loop.schedule(
                () -> owner.fail("its page did not answer an offer"), ANSWER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        owner.send(offer.child("sdp", JanusParticipant.withoutCarriageReturns(sdp)));
    }

    /** Passes the browser's SDP answer to Janus. A duplicate of an earlier answer succeeds without effect. */
    CompletionStage<?> answer(int answeredVersion, String sdp) throws MalformedSdpException {
        if (connection == null || answeredVersion > version) {
            throw new MalformedSdpException("there is no offer with this version");
        }
        if (unansweredOffer == null || answeredVersion < version) {
            return CompletableFuture.completedFuture(null);
        }
        String answer = SdpSanitizer.answer(sdp, unansweredOffer);
        unansweredOffer = null;
        cancelTimeout();
        return connection
                .message(Map.of("request", "start"), Map.of("type", "answer", "sdp", answer))
                .thenRun(this::finish);
    }

    /**
     * Records the height at which the browser displays each feed's video, and the packet loss that the browser reports.
     */
    void view(Map<String, Integer> tileHeights, int lossPercent) {
        heights = tileHeights;
        int highest = others().stream()
                .mapToInt(publisher -> choose(publisher).layer().spatial())
                .max()
                .orElse(0);
        selector.reportLoss(lossPercent, highest, room.backend.nanoTime.getAsLong());
        owner.updateSubscription();
    }

    private Choice choose(CallParticipant publisher) {
        boolean isScreen = publisher.state().video().equals("screen");
        int pixels = heights.getOrDefault(publisher.session(), DEFAULT_TILE_PIXELS);
        return new Choice(selector.select(pixels, isScreen), isScreen);
    }

    private void selectLayers(MediaConnection receiving, List<CallParticipant> others) {
        List<Map<String, ?>> streams = new ArrayList<>();
        for (CallParticipant publisher : others) {
            String mid = videoMids.get(publisher.session());
            Choice choice = choose(publisher);
            if (mid != null && !choice.equals(choices.put(publisher.session(), choice))) {
                streams.add(Map.of(
                        "mid", mid,
                        "send", choice.layer().send(),
                        "substream", choice.layer().spatial(),
                        "temporal", choice.layer().temporal(),
                        "fallback", choice.isScreen() ? SCREEN_FALLBACK_MICROS : CAMERA_FALLBACK_MICROS));
            }
        }
        if (!streams.isEmpty()) {
            busy = true;
            receiving
                    .message(Map.of("request", "configure", "streams", streams))
                    .whenComplete((done, failure) -> {
                        owner.failIf(failure);
                        finish();
                    });
        }
    }

    private void finish() {
        busy = false;
        update();
    }

    private void cancelTimeout() {
        if (answerTimeout != null) {
            answerTimeout.cancel(false);
        }
    }

    void close() {
        closed = true;
        cancelTimeout();
        if (connection != null) {
            connection.close();
        }
    }
}

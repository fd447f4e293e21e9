package org.trestle.bridge.janus;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.bridge.janus.LayerSelector.Layer;
import org.trestle.bridge.janus.SdpSanitizer.MalformedSdpException;
import org.trestle.bridge.janus.api.JanusException;
import org.trestle.bridge.janus.api.JanusMessage;
import org.trestle.protocol.xml.Element;

/**
 * Subscribes one participant to the media feeds of all other participants, and selects the simulcast layer of each
 * feed. Confined to the bridge's event loop.
 *
 * <p>Only one subscription change is in flight at a time, from the request to Janus until the browser's SDP answer, so
 * Janus never has to postpone an offer. A participant's departure is negotiated only before
 * the next subscription, which reuses the freed SDP media sections. The streams of a screen are subscribed only while it is shared, which
 * halves the size of the session description.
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

    /** The number of shared screens that one participant receives at a time. It bounds the session description. */
    static final int MAX_SCREENS = 4;

    /**
     * How often, and after what delay, a subscription is retried when Janus does not know a feed. Janus forgets a feed
     * before the bridge receives the event about its end.
     */
    private static final int MAX_RETRIES = 3;

    private static final Duration RETRY_DELAY = Duration.ofMillis(300);

    /** One stream of a participant's feed. */
    record FeedStream(String feed, FeedSource source) {}

    private record Choice(Layer layer, boolean isScreen) {}

    private final JanusRoom room;
    private final JanusParticipant owner;
    private final LayerSelector selector;

    /** The SDP media ID (mid) of each stream in the latest offer. */
    private final Map<FeedStream, String> mids = new LinkedHashMap<>();

    /** The simulcast layer that was requested from Janus for each video. */
    private final Map<FeedStream, Choice> choices = new HashMap<>();

    private final Set<FeedStream> subscribed = new HashSet<>();
    private Map<FeedStream, Integer> heights = Map.of();
    private @Nullable MediaConnection connection;
    private @Nullable String unansweredOffer;
    private @Nullable Future<?> answerTimeout;
    private int version;
    private int retries;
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
     * Changes the subscribed streams, or otherwise updates the simulcast layers. Does nothing while an earlier change is
     * in flight, because the completion of that change calls this method again.
     */
    void update() {
        if (busy || closed) {
            return;
        }
        Map<FeedStream, Choice> wanted = wanted();
        subscribed.removeIf(stream -> room.publisherOf(stream.feed()) == null);
        List<FeedStream> endedScreens = subscribed.stream()
                .filter(stream -> stream.source().belongsToScreen() && !wanted.containsKey(stream))
                .toList();
        List<FeedStream> missing = wanted.keySet().stream()
                .filter(stream -> !subscribed.contains(stream))
                .toList();
        // Janus treats every answer as the first one until the connection is established, and then starts ICE again.
        boolean mayOffer = version == 0 || (connection != null && connection.isConnected());
        if (mayOffer && !endedScreens.isEmpty()) {
            change(
                    Map.of("request", "unsubscribe", "streams", describe(endedScreens)),
                    () -> endedScreens.forEach(subscribed::remove));
        } else if (mayOffer && !missing.isEmpty() && !subscribed.containsAll(mids.keySet())) {
            // Janus gives a section a new SSRC only after an offer in which it was inactive. With the old SSRC, the
            // browser takes the next video for a damaged continuation of the previous one, and freezes it for seconds.
            change(
                    Map.of("request", "configure", "update", true),
                    () -> mids.keySet().retainAll(subscribed));
        } else if (mayOffer && !missing.isEmpty()) {
            change(subscription(missing), () -> subscribed.addAll(missing));
        } else if (connection != null) {
            selectLayers(connection, wanted);
        }
    }

    /** Returns the streams that the participant should receive, each with the layer that applies if it is a video. */
    private Map<FeedStream, Choice> wanted() {
        Map<FeedStream, Choice> wanted = new LinkedHashMap<>();
        int screens = 0;
        for (JanusParticipant publisher : room.publishers()) {
            if (publisher.participant == owner.participant) {
                continue;
            }
            boolean withScreen = publisher.sharesScreen() && ++screens <= MAX_SCREENS;
            // An older page sends its screen in place of its camera.
            boolean cameraIsScreen = publisher.participant.state().video().equals("screen");
            for (FeedSource source : FeedSource.values()) {
                if (withScreen || !source.belongsToScreen()) {
                    FeedStream stream = new FeedStream(publisher.feed(), source);
                    boolean isScreen = cameraIsScreen || source.belongsToScreen();
                    int pixels = heights.getOrDefault(stream, DEFAULT_TILE_PIXELS);
                    wanted.put(stream, new Choice(selector.select(pixels, isScreen), isScreen));
                }
            }
        }
        return wanted;
    }

    private Map<String, ?> subscription(List<FeedStream> streams) {
        return version > 0
                ? Map.of("request", "subscribe", "streams", describe(streams))
                : Map.of(
                        "request",
                        "join",
                        "ptype",
                        "subscriber",
                        "room",
                        room.id,
                        "streams",
                        describe(streams),
                        "autoupdate",
                        false);
    }

    private static List<Map<String, String>> describe(List<FeedStream> streams) {
        return streams.stream()
                .map(stream ->
                        Map.of("feed", stream.feed(), "mid", stream.source().mid()))
                .toList();
    }

    private void change(Map<String, ?> request, Runnable onSuccess) {
        busy = true;
        if (connection == null) {
            connection = new MediaConnection(room, owner, "receive");
        }
        Set<FeedStream> wantedBefore = wanted().keySet();
        connection.message(request).whenComplete((offer, failure) -> {
            if (failure == null) {
                retries = 0;
                onSuccess.run();
                offer(offer);
            } else if (FailureCauses.cause(failure) instanceof JanusException refusal && refusal.isUnknownFeed()) {
                retry(wantedBefore);
            } else {
                owner.failIf(failure);
            }
        });
    }

    /** Retries a refused change. Janus refuses the whole request if one feed is gone. */
    private void retry(Set<FeedStream> wantedBefore) {
        if (!wanted().keySet().containsAll(wantedBefore)) {
            finish();
        } else if (++retries <= MAX_RETRIES) {
            room.backend.loop.schedule(this::finish, RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS);
        } else {
            owner.fail("Janus does not know a feed that it has announced");
        }
    }

    private void offer(JanusMessage message) {
        if (closed) {
            return;
        }
        if (message.sdp().isEmpty()) {
            finish(); // Janus sent no offer, because the request has changed no stream.
            return;
        }
        String sdp = SdpSanitizer.withUniformOpus(message.sdp());
        Element.Builder offer = JanusParticipant.element("offer").attribute("version", String.valueOf(++version));
        List<JanusMessage> streams = message.pluginData().objects("streams");
        // Janus lists the streams only in the answer to a change of the subscription.
        if (!streams.isEmpty()) {
            mids.clear();
        }
        for (JanusMessage stream : streams) {
            String feed = stream.text("feed_id");
            FeedSource source = FeedSource.ofMid(stream.text("feed_mid"));
            if (!feed.isEmpty() && source != null) {
                mids.put(new FeedStream(feed, source), stream.text("mid"));
            }
        }
        mids.forEach((stream, mid) -> {
            // Janus may still list a feed that its participant has replaced, and the page would confuse the two.
            if (room.publisherOf(stream.feed()) != null) {
                offer.child(JanusParticipant.element("stream")
                        .attribute("mid", mid)
                        .attribute("feed", JanusParticipant.sessionOf(stream.feed()))
                        .attribute("source", stream.source().protocolName())
                        .build());
            }
        });
        choices.keySet().retainAll(mids.keySet());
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
    void view(Map<FeedStream, Integer> tileHeights, int lossPercent) {
        heights = tileHeights;
        int highest = wanted().values().stream()
                .mapToInt(choice -> choice.layer().spatial())
                .max()
                .orElse(0);
        selector.reportLoss(lossPercent, highest, room.backend.nanoTime.getAsLong());
        owner.updateSubscription();
    }

    private void selectLayers(MediaConnection receiving, Map<FeedStream, Choice> wanted) {
        List<Map<String, ?>> streams = new ArrayList<>();
        for (Map.Entry<FeedStream, Choice> entry : wanted.entrySet()) {
            String mid = entry.getKey().source().isVideo() ? mids.get(entry.getKey()) : null;
            Choice choice = entry.getValue();
            if (mid != null && !choice.equals(choices.put(entry.getKey(), choice))) {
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

package org.trestle.node.bridge.janus;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import org.trestle.node.bridge.janus.api.JanusMessage;
import org.trestle.node.bridge.janus.api.JanusSession;
import org.trestle.xmpp.feature.jitsi.Json;

/** Plays one Janus process at the level of its JSON messages. It answers only in {@link #answerAll}. */
final class FakeJanus {
    static final String SECRET = "api secret";

    final JanusSession session;

    /** All requests so far, in order. */
    final List<JanusMessage> requests = new ArrayList<>();

    /** The error code with which the next plugin request of each name is refused. */
    final Map<String, Integer> refusals = new HashMap<>();

    boolean hung;

    private final Deque<JanusMessage> unanswered = new ArrayDeque<>();
    private final Map<String, Long> publishers = new HashMap<>();
    private final Map<Long, List<String>> subscriptions = new HashMap<>();
    private long lastId;

    FakeJanus(ScheduledExecutorService loop) {
        session = new JanusSession(text -> unanswered.add(JanusMessage.parse(text)), loop, SECRET);
    }

    void answerAll() {
        while (!hung && !unanswered.isEmpty()) {
            JanusMessage request = unanswered.remove();
            requests.add(request);
            if (!request.text("apisecret").equals(SECRET)) {
                throw new AssertionError("a request lacks the API secret: " + request);
            }
            switch (request.text("janus")) {
                case "create", "attach" -> reply(request, "success", Map.of("data", Map.of("id", ++lastId)));
                case "detach" -> reply(request, "success", Map.of());
                case "message" -> {
                    reply(request, "ack", Map.of());
                    reply(request, "event", plugin(request.number("handle_id"), request.object("body")));
                }
                default -> reply(request, "ack", Map.of());
            }
        }
    }

    private Map<String, ?> plugin(long handle, JanusMessage body) {
        Integer refusal = refusals.remove(body.text("request"));
        if (refusal != null) {
            return Map.of("plugindata", Map.of("data", Map.of("error_code", refusal, "error", "refused")));
        }
        return switch (body.text("request")) {
            case "joinandconfigure" -> {
                publishers.put(body.text("id"), handle);
                yield Map.of("jsep", Map.of("type", "answer", "sdp", "answer for " + body.text("id")));
            }
            case "join", "subscribe" -> {
                List<String> feeds = subscriptions.computeIfAbsent(handle, key -> new ArrayList<>());
                body.objects("streams").forEach(stream -> feeds.add(stream.text("feed")));
                List<Map<String, String>> streams = new ArrayList<>();
                for (String feed : feeds) {
                    for (String type : List.of("audio", "video")) {
                        streams.add(Map.of("type", type, "mid", String.valueOf(streams.size()), "feed_id", feed));
                    }
                }
                yield Map.of(
                        "plugindata", Map.of("data", Map.of("streams", streams)),
                        "jsep", Map.of("type", "offer", "sdp", SampleSdp.withPairs(feeds.size())));
            }
            default -> Map.of();
        };
    }

    private void reply(JanusMessage request, String type, Map<String, ?> members) {
        Map<String, Object> message = new HashMap<>(members);
        message.putAll(Map.of("janus", type, "transaction", request.text("transaction")));
        session.receive(Json.text(message));
    }

    /** Sends an event about the connection on which a feed is published. */
    void event(String feed, String type, Map<String, ?> members) {
        Map<String, Object> message = new HashMap<>(members);
        message.putAll(Map.of("janus", type, "sender", Objects.requireNonNull(publishers.get(feed))));
        session.receive(Json.text(message));
    }

    /** Returns the requests of a type, such as {@code attach}. */
    List<JanusMessage> ofType(String type) {
        return requests.stream()
                .filter(request -> request.text("janus").equals(type))
                .toList();
    }

    /** Returns the bodies of the plugin requests with a name, such as {@code moderate}. */
    List<JanusMessage> bodies(String name) {
        return requests.stream()
                .map(request -> request.object("body"))
                .filter(body -> body.text("request").equals(name))
                .toList();
    }
}

package org.trestle.bridge.janus;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import org.trestle.bridge.janus.api.JanusMessage;
import org.trestle.bridge.janus.api.JanusSession;
import org.trestle.protocol.json.Json;

/** Plays one Janus process at the level of its JSON messages. It answers only in {@link #answerAll}. */
final class FakeJanus {
    static final String SECRET = "api secret";

    final JanusSession session;

    /** All requests so far, in order. */
    final List<JanusMessage> requests = new ArrayList<>();

    /** The error code with which the next plugin request of each name is refused. */
    final Map<String, Integer> refusals = new HashMap<>();

    boolean hung;

    /** Whether a receiving connection is established as soon as its offer is answered. */
    boolean connectsReceivers = true;

    private final Deque<JanusMessage> unanswered = new ArrayDeque<>();
    private final Map<String, Long> publishers = new HashMap<>();
    private final Map<Long, List<List<String>>> subscriptions = new HashMap<>();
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
                    if (connectsReceivers
                            && request.object("body").text("request").equals("start")) {
                        connect(request.number("handle_id"));
                    }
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
            case "join", "subscribe", "unsubscribe" -> {
                List<List<String>> subscribed = subscriptions.computeIfAbsent(handle, key -> new ArrayList<>());
                for (JanusMessage stream : body.objects("streams")) {
                    List<String> feedAndMid = List.of(stream.text("feed"), stream.text("mid"));
                    if (!subscribed.remove(feedAndMid)) {
                        subscribed.add(feedAndMid);
                    }
                }
                List<Map<String, String>> streams = new ArrayList<>();
                for (List<String> stream : subscribed) {
                    streams.add(Map.of(
                            "mid",
                            String.valueOf(streams.size()),
                            "feed_id",
                            stream.get(0),
                            "feed_mid",
                            stream.get(1)));
                }
                yield Map.of(
                        "plugindata", Map.of("data", Map.of("streams", streams)),
                        "jsep", Map.of("type", "offer", "sdp", SampleSdp.withPairs(streams.size() / 2)));
            }
            case "configure" ->
                body.members().containsKey("update")
                        ? Map.of(
                                "jsep",
                                Map.of(
                                        "type",
                                        "offer",
                                        "sdp",
                                        SampleSdp.withPairs(
                                                subscriptions.get(handle).size() / 2)))
                        : Map.of();
            default -> Map.of();
        };
    }

    /** Reports that the connection of a handle is established. */
    void connect(long handle) {
        session.receive(Json.text(Map.of("janus", "webrtcup", "sender", handle)));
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

package org.trestle.bridge.janus.api;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** A handle of the VideoRoom plugin, which owns at most one peer connection. Confined to the bridge's event loop. */
public final class JanusHandle {
    private final JanusSession session;
    private final long id;

    JanusHandle(JanusSession session, long id) {
        this.session = session;
        this.id = id;
    }

    public CompletionStage<JanusMessage> message(Map<String, ?> body) {
        return request("message", Map.of("body", body));
    }

    /** Sends a plugin request with a session description. */
    public CompletionStage<JanusMessage> message(Map<String, ?> body, Map<String, ?> jsep) {
        return request("message", Map.of("body", body, "jsep", jsep));
    }

    /**
     * Sends one of the browser's ICE candidates to Janus. The candidate is assigned to the first SDP media section,
     * because all media is bundled on that section.
     */
    public CompletionStage<JanusMessage> trickle(String candidate) {
        return request("trickle", Map.of("candidate", Map.of("sdpMLineIndex", 0, "candidate", candidate)));
    }

    /** Closes the peer connection and leaves the room. This fails only if the handle is already gone. */
    public void detach() {
        session.removeListener(id);
        request("detach", Map.of());
    }

    private CompletionStage<JanusMessage> request(String type, Map<String, ?> members) {
        Map<String, Object> request = new HashMap<>(members);
        request.put("handle_id", id);
        return session.request(type, request);
    }
}

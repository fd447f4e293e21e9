package org.trestle.bridge.janus;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.janus.api.JanusHandle;
import org.trestle.bridge.janus.api.JanusMessage;

/** One of a participant's two peer connections in Janus, with its handle and TURN credentials. Confined to the event loop. */
final class MediaConnection {
    /** Janus sends connectivity checks to every candidate, so their number is limited. */
    static final int MAX_CANDIDATES = 32;

    private final String id = UUID.randomUUID().toString();
    private final JanusParticipant owner;
    private final String name;
    private final JanusTurnCredentials relays;
    private final CompletionStage<JanusHandle> handle;

    /** Completes when Janus has answered the latest request. */
    private CompletionStage<?> previous;

    private int candidates;
    private boolean connected;
    private boolean closed;

    /** @param name {@code send} or {@code receive}: the direction of the media, from the browser's point of view */
    MediaConnection(JanusRoom room, JanusParticipant owner, String name) {
        this.owner = owner;
        this.name = name;
        this.relays = room.backend.relays;
        this.handle = room.create()
                .thenCompose(janus -> relays.prepare(id)
                        .thenCompose(prepared -> janus.session().attach(id, this::event)));
        this.previous = handle;
    }

    private void event(JanusMessage event) {
        if (closed) {
            return;
        }
        String candidate = event.object("candidate").text("candidate");
        switch (event.text("janus")) {
            case "trickle" -> {
                if (!candidate.isEmpty()) {
                    owner.send(JanusParticipant.element("candidate")
                            .attribute("connection", name)
                            .text(candidate.strip()));
                }
            }
            case "webrtcup" -> {
                connected = true;
                owner.connected(this);
            }
            case "hangup", "detached" -> owner.fail("Janus closed a connection: " + event.text("reason"));
            default -> {} // Ignore all other events; the bridge tracks the room's participants itself.
        }
    }

    boolean isConnected() {
        return connected && !closed;
    }

    CompletionStage<JanusMessage> message(Map<String, ?> body) {
        return enqueue(attached -> attached.message(body));
    }

    CompletionStage<JanusMessage> message(Map<String, ?> body, Map<String, ?> jsep) {
        return enqueue(attached -> attached.message(body, jsep));
    }

    /**
     * Forwards an ICE candidate to Janus. Returns false if the connection has too many candidates. A candidate that
     * Janus refuses is not an error, because another one may work.
     */
    boolean addCandidate(@Nullable String candidate) {
        if (candidate != null && ++candidates <= MAX_CANDIDATES) {
            enqueue(attached -> attached.trickle(candidate));
        }
        return candidates <= MAX_CANDIDATES;
    }

    /**
     * Sends a request to Janus once the previous request has been answered. Janus processes requests in a thread pool
     * and could otherwise reorder them.
     */
    private CompletionStage<JanusMessage> enqueue(Function<JanusHandle, CompletionStage<JanusMessage>> request) {
        CompletionStage<JanusMessage> answer = previous.handle((done, failure) -> handle)
                .thenCompose(attached -> attached)
                .thenCompose(attached -> closed
                        ? CompletableFuture.failedFuture(new IllegalStateException("the connection is closed"))
                        : request.apply(attached));
        previous = answer;
        return answer;
    }

    void close() {
        closed = true;
        previous.whenComplete((done, failure) -> {
            relays.forget(id);
            handle.thenAccept(JanusHandle::detach);
        });
    }
}

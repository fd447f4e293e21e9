package org.trestle.bridge.janus;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.call.CallMedia;
import org.trestle.bridge.call.CallParticipant;
import org.trestle.bridge.call.HostedCall;
import org.trestle.bridge.janus.JanusBackend.Instance;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** The media of one call: a VideoRoom in which every participant publishes and subscribes. Confined to the event loop. */
final class JanusRoom implements CallMedia {
    /** The limit for the three simulcast layers of one publisher together. */
    private static final int MAX_BITS_PER_SECOND = 2_500_000;

    final JanusBackend backend;
    final HostedCall call;
    final int capacity;

    /** The room's ID in Janus. It is not the call's ID, because a call can reopen before its room is destroyed. */
    final String id = UUID.randomUUID().toString();

    /** The participants by their session ID, which is also the ID of their feed in Janus. */
    private final Map<String, JanusParticipant> participants = new LinkedHashMap<>();

    private @Nullable CompletionStage<Instance> created;

    JanusRoom(JanusBackend backend, HostedCall call, int capacity) {
        this.backend = backend;
        this.call = call;
        this.capacity = capacity;
    }

    /** Creates the room in Janus if it does not exist yet, and returns the Janus instance that hosts it. */
    CompletionStage<Instance> create() {
        if (created == null || created.toCompletableFuture().isCompletedExceptionally()) {
            // Allow more publishers than participants, because a participant who rejoins publishes again before Janus
            // has removed its earlier feed.
            Map<String, ?> request = Map.of(
                    "request",
                    "create",
                    "room",
                    id,
                    "is_private",
                    true,
                    "publishers",
                    2 * capacity,
                    "bitrate",
                    MAX_BITS_PER_SECOND,
                    "audiocodec",
                    "opus",
                    "videocodec",
                    "vp8",
                    "opus_fec",
                    true);
            created = backend.instance()
                    .thenCompose(janus -> janus.control().message(request).thenApply(done -> janus));
        }
        return created;
    }

    /**
     * Handles the loss of the Janus process: marks the room as not created, and asks the participants who were
     * publishing in it to rejoin.
     */
    void reset() {
        created = null;
        List.copyOf(participants.values()).forEach(JanusParticipant::janusLost);
    }

    boolean hasFeed(String feed) {
        return participants.containsKey(feed);
    }

    int size() {
        return participants.size();
    }

    /** Returns the participants whose media reaches Janus. Only their feeds can be subscribed to. */
    List<JanusParticipant> publishers() {
        return participants.values().stream()
                .filter(JanusParticipant::isPublishing)
                .toList();
    }

    void publishersChanged() {
        List.copyOf(participants.values()).forEach(JanusParticipant::updateSubscription);
    }

    @Override
    public boolean isSaturated() {
        return backend.isSaturated();
    }

    @Override
    public boolean isLost() {
        return backend.isDown();
    }

    @Override
    public void joined(CallParticipant participant) {
        participants.put(participant.session(), new JanusParticipant(this, participant));
    }

    @Override
    public void updated(CallParticipant participant) {
        JanusParticipant updated = participants.get(participant.session());
        if (updated != null) {
            updated.stateChanged();
        }
    }

    @Override
    public void left(CallParticipant participant) {
        JanusParticipant left = participants.remove(participant.session());
        if (left != null) {
            left.close();
        }
    }

    @Override
    public void request(HostedCall call, CallParticipant from, Iq request) {
        Element element = JanusParticipant.requestOf(request);
        JanusParticipant sender = participants.get(from.session());
        if (element == null || sender == null) {
            call.refuse(request, StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        } else if (!from.session().equals(element.attribute("session"))) {
            call.refuse(request, StanzaError.of(Condition.CONFLICT, "this request belongs to an earlier session"));
        } else {
            sender.handle(request, element);
        }
    }

    @Override
    public void close() {
        backend.closed(this);
        if (created != null) {
            // The result is ignored: the request fails only if Janus has exited, and then the room no longer exists.
            created.thenCompose(janus -> janus.control().message(Map.of("request", "destroy", "room", id)));
        }
    }
}

package org.trestle.bridge.janus;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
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

    /** The participants' current connections by their session ID. */
    private final Map<String, JanusParticipant> participants = new LinkedHashMap<>();

    /**
     * The connections that a page is establishing beside its current ones, which have stalled, by the session ID. Nobody
     * subscribes to their feed until the page switches to them.
     */
    private final Map<String, JanusParticipant> replacements = new HashMap<>();

    private @Nullable CompletionStage<Instance> created;

    JanusRoom(JanusBackend backend, HostedCall call, int capacity) {
        this.backend = backend;
        this.call = call;
        this.capacity = capacity;
    }

    /** Creates the room in Janus if it does not exist yet, and returns the Janus instance that hosts it. */
    CompletionStage<Instance> create() {
        if (created == null || created.toCompletableFuture().isCompletedExceptionally()) {
            // Allow more publishers than participants, because a participant who rejoins or replaces its
            // connections publishes again before Janus has removed its earlier feed.
            Map<String, ?> request = Map.of(
                    "request",
                    "create",
                    "room",
                    id,
                    "is_private",
                    true,
                    "publishers",
                    3 * capacity,
                    "bitrate",
                    MAX_BITS_PER_SECOND,
                    "audiocodec",
                    "opus",
                    "videocodec",
                    "vp8,h264",
                    "h264_profile",
                    "42e01f",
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
        all().forEach(JanusParticipant::janusLost);
    }

    private List<JanusParticipant> all() {
        return Stream.concat(participants.values().stream(), replacements.values().stream())
                .toList();
    }

    /** Returns the current connections of the participant with this session ID, or null. */
    @Nullable
    JanusParticipant participant(String session) {
        return participants.get(session);
    }

    /** Returns the participant whose current feed has this ID in Janus, or null. */
    @Nullable
    JanusParticipant publisherOf(String feed) {
        JanusParticipant publisher = participants.get(JanusParticipant.sessionOf(feed));
        return publisher != null && publisher.feed().equals(feed) ? publisher : null;
    }

    boolean isCurrent(JanusParticipant connections) {
        return participants.get(connections.participant.session()) == connections;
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
        all().forEach(JanusParticipant::updateSubscription);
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
        participants.put(participant.session(), new JanusParticipant(this, participant, 0));
    }

    @Override
    public void updated(CallParticipant participant) {
        all().stream().filter(each -> each.participant == participant).forEach(JanusParticipant::stateChanged);
    }

    @Override
    public void left(CallParticipant participant) {
        close(replacements.remove(participant.session()));
        close(participants.remove(participant.session()));
    }

    private static void close(@Nullable JanusParticipant connections) {
        if (connections != null) {
            connections.close();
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
            dispatch(sender, request, element);
        }
    }

    /** Passes a request to the connections whose generation it names. A newer generation begins with its offer. */
    private void dispatch(JanusParticipant current, Iq iq, Element request) {
        String named = Objects.requireNonNullElse(request.attribute("generation"), "0");
        if (!named.matches("[0-9]{1,6}")) {
            call.refuseInvalid(
                    current.participant, iq, "the request is malformed: generation must be a number from 0 to 999999");
            return;
        }
        int generation = Integer.parseInt(named);
        JanusParticipant newest = replacements.getOrDefault(current.participant.session(), current);
        if (generation == current.generation) {
            current.handle(iq, request);
        } else if (generation == newest.generation) {
            newest.handle(iq, request);
        } else if (generation < newest.generation || !request.name().equals("publish")) {
            call.refuse(iq, StanzaError.of(Condition.CONFLICT, "this request belongs to other connections"));
        } else if (!call.admitsBroadcast(current.participant)) {
            call.refuse(iq, StanzaError.of(Condition.POLICY_VIOLATION, "too many new connections; wait a minute"));
        } else {
            JanusParticipant replacement = new JanusParticipant(this, current.participant, generation);
            close(replacements.put(current.participant.session(), replacement));
            replacement.handle(iq, request);
        }
    }

    /** Makes a replacement current, so that the others subscribe to its feed. A duplicate of the request has no effect. */
    void switchTo(JanusParticipant replacement) {
        String session = replacement.participant.session();
        if (replacements.remove(session, replacement)) {
            replacement.succeed(Objects.requireNonNull(participants.put(session, replacement)));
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

package org.trestle.xmpp.session.binding;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.session.ClientSession;

/** Checks whether the client of a session on any node still responds. Thread-safe. */
final class SessionLivenessProbe {
    private static final String SUBJECT = "session-answers";

    /**
     * How long the client has to respond to the ping. This includes up to one second that the server needs to notice
     * the response. It must be less than the 3 s timeout of requests between nodes.
     */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final EndpointContext context;

    SessionLivenessProbe(Cluster cluster, Endpoints endpoints, EndpointContext context) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.context = context;
        cluster.rpc()
                .register(
                        SUBJECT,
                        id -> probeLocal(new String(id, StandardCharsets.UTF_8))
                                .thenApply(alive -> new byte[] {(byte) (alive ? 1 : 0)}));
    }

    /**
     * Pings the session's client and completes with whether it responded. The result is false if the session's node is
     * unreachable.
     */
    CompletionStage<Boolean> isAlive(Binding binding) {
        return binding.node().equals(cluster.self())
                ? probeLocal(binding.session())
                : cluster.rpc()
                        .call(binding.node(), SUBJECT, binding.session().getBytes(StandardCharsets.UTF_8))
                        .handle((answer, failed) -> failed == null && answer.length > 0 && answer[0] == 1);
    }

    private CompletionStage<Boolean> probeLocal(String id) {
        if (!(endpoints.get(id) instanceof ClientSession session) || session.isDetached()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> alive = new CompletableFuture<>();
        session.onLoop(() -> {
            long pingedAtNanos = context.nanos();
            session.ping();
            context.timers()
                    .after(
                            RESPONSE_TIMEOUT,
                            () -> session.onLoop(() -> alive.complete(
                                    session.hasReceivedSince(pingedAtNanos) || session.isInputDelayed())));
        });
        return alive;
    }
}

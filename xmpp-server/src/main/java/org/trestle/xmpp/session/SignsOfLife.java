package org.trestle.xmpp.session;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;

/** Checks whether the client of a session on any node still responds. Thread-safe. */
final class SignsOfLife {
    private static final String SUBJECT = "session-answers";

    /**
     * How long the client has to respond, including the second that it takes to notice the response. This must be less
     * than the 3 s timeout of requests between nodes.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final SessionContext context;

    SignsOfLife(Cluster cluster, Endpoints endpoints, SessionContext context) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.context = context;
        cluster.questions()
                .answer(
                        SUBJECT,
                        id -> here(new String(id, StandardCharsets.UTF_8))
                                .thenApply(lives -> new byte[] {(byte) (lives ? 1 : 0)}));
    }

    /** Completes with whether the client responded, or with false if its node cannot be asked. */
    CompletionStage<Boolean> of(Binding binding) {
        return binding.node().equals(cluster.self())
                ? here(binding.session())
                : cluster.questions()
                        .ask(binding.node(), SUBJECT, binding.session().getBytes(StandardCharsets.UTF_8))
                        .handle((answer, failed) -> failed == null && answer.length > 0 && answer[0] == 1);
    }

    private CompletionStage<Boolean> here(String id) {
        if (!(endpoints.get(id) instanceof ClientSession session) || session.isWaiting()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> lives = new CompletableFuture<>();
        session.onLoop(() -> {
            long asked = context.nanos();
            session.ask();
            context.timers().after(PATIENCE, () -> session.onLoop(() -> lives.complete(session.hasSpokenSince(asked))));
        });
        return lives;
    }
}

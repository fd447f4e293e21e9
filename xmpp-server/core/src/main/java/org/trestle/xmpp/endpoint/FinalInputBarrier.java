package org.trestle.xmpp.endpoint;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.stream.InputState;

/**
 * Makes a peer wait while its previous session or connection, on any node, handles the stanzas that it has sent before it left.
 * A script that runs twice would otherwise discard or overtake the end of its first batch. Thread-safe.
 *
 * <p>A new login with the same resource gets {@code resource-constraint} after 20 s. A client that closes before the result of its binding
 * gets another resource if its own is in use, so that it cannot replace its own later session.
 */
public final class FinalInputBarrier {
    /** A request has an endpoint's ID or a component's {@link Endpoint#audience}. The answer has a line with each busy ID. */
    private static final String SUBJECT = "session-final-input";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The peer may be logging in because the other node has failed, so its state is checked before the request times out. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);

    /** Leaves time to refuse the binding before the login times out. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    /** An endpoint that still handles its final input. */
    public record Predecessor(NodeId node, String id) {}

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Timers timers;

    public FinalInputBarrier(Cluster cluster, Endpoints endpoints, Timers timers) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.timers = timers;
        cluster.rpc()
                .register(
                        SUBJECT,
                        key -> CompletableFuture.completedFuture(busyHere(new String(key, StandardCharsets.UTF_8))
                                .collect(Collectors.joining("\n"))
                                .getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns null if there is nothing to wait for. Otherwise the stage completes with whether the input has ended in time. */
    public @Nullable CompletionStage<Boolean> await(BareJid account, @Nullable String resource) {
        Binding previous = resource == null ? null : cluster.directory().binding(account.toString(), resource);
        if (previous == null || previous.waiting() || !mayBeBusy(previous.node(), previous.session())) {
            return null;
        }
        long deadlineNanos = timers.nanos() + MAX_WAIT.toNanos();
        return askAbout(new Predecessor(previous.node(), previous.session()))
                .thenCompose(busy -> awaitEnd(busy, () -> timers.nanos() - deadlineNanos < 0));
    }

    /**
     * Finds a component's connections with final input. It asks all nodes, because a drained connection has left the directory.
     * A bridge does not wait for a slow node, because its new connection can overtake the input there, but does not discard it.
     */
    public CompletionStage<List<Predecessor>> predecessorsOf(String domain) {
        String key = Endpoint.COMPONENT_AUDIENCE + domain;
        return concatenate(runningNodes().filter(node -> mayBeBusy(node, key)).map(node -> ask(node, key, List::of)));
    }

    private Stream<NodeId> runningNodes() {
        return cluster.members().serversUp().stream();
    }

    /** Completes with true when the predecessors or their nodes have ended, or with false when the caller no longer waits. */
    public CompletionStage<Boolean> awaitEnd(List<Predecessor> predecessors, BooleanSupplier isWaiting) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        poll(predecessors, isWaiting, ended);
        return ended;
    }

    private void poll(List<Predecessor> busy, BooleanSupplier isWaiting, CompletableFuture<Boolean> ended) {
        if (busy.isEmpty() || !isWaiting.getAsBoolean()) {
            ended.complete(busy.isEmpty());
        } else {
            timers.after(
                    POLL_INTERVAL,
                    () -> concatenate(busy.stream().map(this::askAbout))
                            .thenAccept(remaining -> poll(remaining, isWaiting, ended)));
        }
    }

    private static CompletionStage<List<Predecessor>> concatenate(
            Stream<CompletableFuture<List<Predecessor>>> answers) {
        return answers.reduce(
                CompletableFuture.completedFuture(List.of()),
                (earlier, next) -> earlier.thenCombine(
                        next,
                        (some, more) ->
                                Stream.concat(some.stream(), more.stream()).toList()));
    }

    private boolean mayBeBusy(NodeId node, String key) {
        return !node.equals(cluster.self()) || busyHere(key).findAny().isPresent();
    }

    /** A node that is slow to answer may still have the input, so it counts as busy while it is up. */
    private CompletableFuture<List<Predecessor>> askAbout(Predecessor predecessor) {
        return ask(
                predecessor.node,
                predecessor.id,
                () -> runningNodes().anyMatch(predecessor.node::equals) ? List.of(predecessor) : List.of());
    }

    private CompletableFuture<List<Predecessor>> ask(NodeId node, String key, Supplier<List<Predecessor>> ifSlow) {
        CompletableFuture<List<Predecessor>> answer = cluster.rpc()
                .call(node, SUBJECT, key.getBytes(StandardCharsets.UTF_8))
                .thenApply(ids -> new String(ids, StandardCharsets.UTF_8)
                        .lines()
                        .map(id -> new Predecessor(node, id))
                        .toList())
                .exceptionally(unreachable -> List.of())
                .toCompletableFuture();
        timers.after(ANSWER_TIMEOUT, () -> {
            if (!answer.isDone()) {
                answer.complete(ifSlow.get());
            }
        });
        return answer;
    }

    private Stream<String> busyHere(String key) {
        Stream<Endpoint> candidates = key.startsWith(Endpoint.COMPONENT_AUDIENCE)
                ? endpoints.components().filter(each -> each.audience().equals(key))
                : Stream.ofNullable(endpoints.get(key));
        return candidates
                .filter(each -> each.hasFinalInput()
                        || (each.isHalfClosed()
                                && (each.stream().inputState() != InputState.CURRENT
                                        || each.stream().awaitsTurn())))
                .map(Endpoint::id);
    }
}

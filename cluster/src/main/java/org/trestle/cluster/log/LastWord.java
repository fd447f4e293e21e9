package org.trestle.cluster.log;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Notifies the other members before this node stops because its disk is full. They could not determine that cause
 * themselves.
 */
public final class LastWord {
    private static final String SUBJECT = "disk-full";
    private static final Duration PATIENCE = Duration.ofMillis(100);

    private LastWord() {}

    /** Sends the notice and runs {@code then} when all members have responded or a short timeout has passed. */
    public static void say(PeerTransport transport, Collection<NodeId> members, Runnable then) {
        CompletableFuture<?>[] heard = members.stream()
                .filter(member -> !member.equals(transport.self()))
                .map(member -> transport
                        .request(member, SUBJECT, new byte[0], PATIENCE)
                        .exceptionally(unheard -> new byte[0])
                        .toCompletableFuture())
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(heard).thenRun(then);
    }

    public static void hear(PeerTransport transport, Consumer<NodeId> listener) {
        transport.handle(SUBJECT, (from, body) -> {
            listener.accept(from);
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }
}

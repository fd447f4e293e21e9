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
public final class DiskFullPeerNotifier {
    private static final String SUBJECT = "disk-full";
    private static final Duration TIMEOUT = Duration.ofMillis(100);

    private DiskFullPeerNotifier() {}

    /**
     * Tells the other members that this node's disk is full. Runs {@code then} when all of them have responded or a
     * short timeout has passed.
     */
    public static void send(PeerTransport transport, Collection<NodeId> members, Runnable then) {
        CompletableFuture<?>[] responses = members.stream()
                .filter(member -> !member.equals(transport.self()))
                .map(member -> transport
                        .request(member, SUBJECT, new byte[0], TIMEOUT)
                        .exceptionally(failure -> new byte[0])
                        .toCompletableFuture())
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(responses).thenRun(then);
    }

    public static void onReceived(PeerTransport transport, Consumer<NodeId> listener) {
        transport.handle(SUBJECT, (from, body) -> {
            listener.accept(from);
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }
}

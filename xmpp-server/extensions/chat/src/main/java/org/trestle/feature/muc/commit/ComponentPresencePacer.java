package org.trestle.feature.muc.commit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Applies backpressure to the presence of a component that has many occupants in a room. Each of them receives that presence, so
 * a burst of joins or departures causes output that grows with the square of their number. The next presence therefore waits until
 * the component has read its backlog. Thread-safe.
 */
public final class ComponentPresencePacer {
    /** The RPC that waits on the node of a connector's receiving connection. It requires feature level 10. */
    private static final String SUBJECT = "component-backlog";

    private static final int MIN_PACED_OCCUPANTS = 20;

    /** A longer wait could block a program that reads only after it has written, and a connector would take the node for stalled. */
    private static final Duration MAX_DELAY = Duration.ofMillis(500);

    private final FeatureServices services;
    private final RoomStore store;

    public ComponentPresencePacer(FeatureServices services, RoomStore store) {
        this.services = services;
        this.store = store;
        services.cluster()
                .rpc()
                .register(
                        SUBJECT,
                        connection -> awaitHere(new String(connection, UTF_8)).thenApply(done -> new byte[0]));
    }

    /** Runs the task that commits a stanza, now or after the wait. The call and the task run on the sender's event loop. */
    void run(Stanza stanza, ConnectedPeer sender, Runnable task) {
        if (isPaced(stanza, sender)) {
            withTimeout(awaitReceiver(sender)).thenRun(() -> sender.onLoop(task));
        } else {
            task.run();
        }
    }

    private boolean isPaced(Stanza stanza, ConnectedPeer sender) {
        return sender.isComponent()
                && stanza instanceof Presence
                && stanza.to() instanceof FullJid occupant
                && store.at(occupant.bareJid())
                                .occupantsOfPeer(sender.sessionId())
                                .count()
                        >= MIN_PACED_OCCUPANTS;
    }

    private CompletionStage<?> awaitReceiver(ConnectedPeer sender) {
        Cluster cluster = services.cluster();
        ComponentConnectionEntry receiver = ConnectorSessions.isSession(sender.sessionId())
                ? services.delivery().connectors().newestConnection(sender.sessionId())
                : null;
        if (receiver == null) {
            return awaitHere(sender.id());
        }
        return receiver.node().equals(cluster.self())
                ? awaitHere(receiver.connection())
                : cluster.rpc()
                        .call(receiver.node(), SUBJECT, receiver.connection().getBytes(UTF_8));
    }

    private CompletionStage<Void> awaitHere(String connection) {
        ConnectedPeer peer = services.endpoints().get(connection);
        return peer == null ? CompletableFuture.completedFuture(null) : withTimeout(peer.awaitBacklog());
    }

    /** A failure ends the wait too, because the backlog has a limit of its own. */
    private CompletionStage<Void> withTimeout(CompletionStage<?> wait) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        wait.whenComplete((result, failure) -> ended.complete(null));
        if (!ended.isDone()) {
            Timers.Timer timeout = services.timers().after(MAX_DELAY, () -> ended.complete(null));
            ended.thenRun(timeout::cancel);
        }
        return ended;
    }
}

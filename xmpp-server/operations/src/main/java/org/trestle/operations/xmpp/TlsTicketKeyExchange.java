package org.trestle.operations.xmpp;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.net.TlsTicketKeys;

/**
 * Rotates this node's key for TLS session tickets, and exchanges all keys with the other members after each rotation and whenever
 * this node starts serving. A failed exchange only costs clients a full handshake. Thread-safe.
 */
public final class TlsTicketKeyExchange implements AutoCloseable {
    private static final String SUBJECT = "tls-ticket-keys";
    private static final int MAX_ATTEMPTS = 3;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final TlsTicketKeys keys;
    private final Timers timers;
    private final ListenerRegistration subscription;
    private volatile boolean closed;

    public TlsTicketKeyExchange(Cluster cluster, TlsTicketKeys keys, Timers timers) {
        this.cluster = cluster;
        this.keys = keys;
        this.timers = timers;
        cluster.rpc().register(SUBJECT, theirs -> {
            keys.merge(theirs);
            return CompletableFuture.completedFuture(keys.export());
        });
        subscription = cluster.onServing(serving -> {
            if (serving) {
                exchangeWithAll();
            }
        });
        scheduleRotation();
    }

    private void scheduleRotation() {
        timers.after(TlsTicketKeys.ROTATION_INTERVAL, () -> {
            if (!closed) {
                scheduleRotation();
                keys.rotate();
                exchangeWithAll();
            }
        });
    }

    private void exchangeWithAll() {
        for (ClusterStatus.Peer peer : cluster.status().servers()) {
            if (!peer.id().equals(cluster.self())) {
                exchange(peer.id(), MAX_ATTEMPTS);
            }
        }
    }

    private void exchange(NodeId node, int attempts) {
        cluster.rpc().call(node, SUBJECT, keys.export()).whenComplete((theirs, failure) -> {
            if (failure == null) {
                keys.merge(theirs);
            } else if (attempts > 1 && !closed) {
                timers.after(RETRY_DELAY, () -> exchange(node, attempts - 1));
            }
        });
    }

    @Override
    public void close() {
        closed = true;
        subscription.close();
    }
}

package org.trestle.server;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;

/**
 * Refuses new connections while this node is starting, fenced, draining or stopping. It closes the client and component
 * ports and makes the HTTP transports answer with 503. A stream error would not do, because proxies and clients try the
 * next node only if the connection attempt itself fails. Thread-safe.
 */
final class ConnectionAcceptanceSwitch {

    /**
     * The client, component and HTTP listeners that the gate opens and closes. The lists are mutable: listeners may be
     * added after this record has been created.
     */
    record Listeners(
            List<TcpXmppStreamAcceptor> clients, List<TcpXmppStreamAcceptor> components, WebSocketBoshAcceptor web) {}

    private final Cluster cluster;
    private final StreamDrainer drainer;
    private final Listeners listeners;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private final Object lock = new Object();
    private boolean retryScheduled;

    ConnectionAcceptanceSwitch(
            Cluster cluster, StreamDrainer drainer, Listeners listeners, Timers timers, BackgroundTaskHealth monitor) {
        this.cluster = cluster;
        this.drainer = drainer;
        this.listeners = listeners;
        this.timers = timers;
        this.monitor = monitor;
    }

    /** Returns whether this node is serving and its drain state allows new clients. */
    boolean acceptsClients() {
        return cluster.serving() && drainer.acceptsClients();
    }

    /** Returns whether this node {@linkplain #acceptsClients accepts new clients} and its client ports are open. */
    boolean isReady() {
        return acceptsClients() && listeners.clients().stream().allMatch(TcpXmppStreamAcceptor::isListening);
    }

    /**
     * Opens or closes the ports as the node's state requires. If a port cannot be opened, the stage fails and the
     * update is retried.
     */
    CompletionStage<Void> update() {
        synchronized (lock) {
            boolean clients = acceptsClients();
            boolean components = cluster.serving() && drainer.acceptsComponents();
            listeners.web().accept(clients);
            List<CompletableFuture<Void>> changes = new ArrayList<>();
            listeners.clients().forEach(port -> changes.add(XmppServer.accept(port, "clients", clients)));
            listeners.components().forEach(port -> changes.add(XmppServer.accept(port, "components", components)));
            return monitor.watch(CompletableFuture.allOf(changes.toArray(CompletableFuture[]::new)))
                    .whenComplete((done, failed) -> {
                        if (failed != null) {
                            scheduleRetry();
                        }
                    });
        }
    }

    private void scheduleRetry() {
        synchronized (lock) {
            if (!retryScheduled) {
                retryScheduled = true;
                timers.after(Retry.PAUSE, this::retry);
            }
        }
    }

    private void retry() {
        synchronized (lock) {
            retryScheduled = false;
            update();
        }
    }
}

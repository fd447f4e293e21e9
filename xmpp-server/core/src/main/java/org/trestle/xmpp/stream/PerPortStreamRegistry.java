package org.trestle.xmpp.stream;

import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.peer.ConnectionPeer;

/** Admits, tracks and counts the streams of one listener, such as a TCP port. Thread-safe. */
public final class PerPortStreamRegistry {
    private final EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals =
            new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class);
    private final StreamCounters counters = new StreamCounters();
    private final Set<StreamLifecycleHandler> open = ConcurrentHashMap.newKeySet();
    private final ListenerConnectionLimiter admission;

    public PerPortStreamRegistry(StreamLimits limits, ConcurrentHandshakeLimiter gate) {
        this.admission = new ListenerConnectionLimiter(
                limits.maxConnections(), limits.maxUnauthenticatedPerPeer(), arrivals, gate);
    }

    /** Returns the counters of admitted and refused connections. */
    public EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals() {
        return arrivals;
    }

    /** Returns the counters for stream events. */
    public StreamCounters counters() {
        return counters;
    }

    /** Returns the number of open connections. */
    public int connections() {
        return admission.connections();
    }

    /** Admits a connection, or returns null if a limit is reached. See {@link ListenerConnectionLimiter#admit}. */
    public ListenerConnectionLimiter.@Nullable Ticket admit(ConnectionPeer peer, Runnable close) {
        return admission.admit(peer, close);
    }

    /**
     * Provisionally admits a connection from a load balancer, until its PROXY protocol header reveals the client's
     * address. See {@link ListenerConnectionLimiter#admitProxy}.
     */
    public ListenerConnectionLimiter.@Nullable Ticket admitProxy(ConnectionPeer proxy, Runnable close) {
        return admission.admitProxy(proxy, close);
    }

    /**
     * Registers the stream of an admitted connection. Returns false if the listener has been closed in the meantime;
     * the caller must then end the stream.
     */
    public boolean add(StreamLifecycleHandler stream) {
        open.add(stream);
        return !admission.closed();
    }

    public void remove(StreamLifecycleHandler stream) {
        open.remove(stream);
    }

    /** Closes all open streams, but continues to admit new ones. */
    public void closeStreams(StreamError error) {
        for (StreamLifecycleHandler stream : open) {
            stream.later(() -> stream.shutDown(error));
        }
    }

    /** Stops admitting connections and closes all streams. Completes when the last connection has closed. */
    public CompletionStage<Void> close(StreamError error) {
        CompletionStage<Void> empty = admission.close();
        closeStreams(error);
        return empty;
    }
}

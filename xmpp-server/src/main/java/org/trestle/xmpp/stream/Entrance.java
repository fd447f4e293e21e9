package org.trestle.xmpp.stream;

import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.Admission;
import org.trestle.net.Tally;
import org.trestle.net.admission.HandshakeGate;

/** One way in for streams, such as a port: who is let in, the streams that are open, and what is counted. Any thread. */
public final class Entrance {
    private static final Logger LOG = LoggerFactory.getLogger(Entrance.class);

    private final Tally<Admission.Event> arrivals = new Tally<>(Admission.Event.class);
    private final StreamCounters counters = new StreamCounters();
    private final Set<CarriedStream> open = ConcurrentHashMap.newKeySet();
    private final Admission admission;

    Entrance(StreamLimits limits, HandshakeGate gate) {
        this.admission = new Admission(limits.maxConnections(), limits.maxUnauthenticatedPerPeer(), arrivals, gate);
    }

    /** How connections were let in. */
    public Tally<Admission.Event> arrivals() {
        return arrivals;
    }

    /** What has happened on the streams. */
    public StreamCounters counters() {
        return counters;
    }

    /** How many connections are open. */
    public int connections() {
        return admission.connections();
    }

    /** Null when a limit is reached; {@code close}: see {@link Admission#admit}. */
    Admission.@Nullable Ticket admit(InetSocketAddress peer, Runnable close) {
        Admission.Ticket ticket = admission.admit(peer, close);
        if (ticket == null) {
            LOG.debug("connection refused, a limit is reached: peer={}", peer);
        }
        return ticket;
    }

    /** A stream of somebody who was let in; false when the entrance was closed meanwhile, and the stream has to end. */
    boolean add(CarriedStream stream) {
        open.add(stream);
        return !admission.closed();
    }

    void remove(CarriedStream stream) {
        open.remove(stream);
    }

    /** Ends all streams that are open now; more may come. */
    public void closeStreams(StreamError error) {
        for (CarriedStream stream : open) {
            stream.later(() -> stream.shutDown(error));
        }
    }

    /** Lets nobody in any more, and ends all streams; completes when the last of them is over. */
    public CompletionStage<Void> close(StreamError error) {
        CompletionStage<Void> empty = admission.close();
        closeStreams(error);
        return empty;
    }
}

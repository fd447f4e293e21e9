package org.trestle.net.admission;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.trestle.net.peer.ConnectionPeer;

/** A gate with one slot, one place in each queue and a stopped clock, which a test can occupy. */
public final class BusyGate {
    private final Semaphore enqueued = new Semaphore(0);
    private final CompletableFuture<Void> work = new CompletableFuture<>();
    private final List<LoginHandshakePermit> fillers = new ArrayList<>();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    public final ConcurrentHandshakeLimiter gate =
            new ConcurrentHandshakeLimiter(new HandshakeLimits(1, 10, 1, 100), address -> false, this::nanos, registry);

    /** The gate reads its clock on each request and on each sweep of a queue that is not empty. */
    private long nanos() {
        enqueued.release();
        return 0;
    }

    /** Takes the slot and fills the queue of new logins. */
    public void fill(EventLoop loop) throws Exception {
        InetSocketAddress other = new InetSocketAddress("192.0.2.1", 1);
        loop.submit(() -> {
                    gate.begin(ConnectionPeer.direct(other), loop, false).awaits(work);
                    fillers.add(gate.begin(ConnectionPeer.direct(other), loop, false));
                })
                .get(90, TimeUnit.SECONDS);
    }

    /** Empties the queue, but keeps the slot. */
    public void emptyQueue() {
        fillers.forEach(LoginHandshakePermit::finish);
    }

    /** Waits until a client has taken the place in the queue, then frees the slot. */
    public void admitWhenQueued() throws InterruptedException {
        while (!gate.refuses(ConnectionPeer.direct(new InetSocketAddress("192.0.2.2", 1)), false)) {
            if (!enqueued.tryAcquire(90, TimeUnit.SECONDS)) {
                throw new AssertionError("no client has entered the queue");
            }
        }
        work.complete(null);
    }
}

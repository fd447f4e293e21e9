package org.trestle.net.admission;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.base.budget.LatencyHistogram;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Limits how many logins (TLS, SASL and resource binding) run at once. Further logins wait in bounded queues, and the
 * rest are refused before any expensive work is done. An admitted login is never interrupted. Thread-safe.
 *
 * <p>There are two limits. First, only a few logins start per event loop iteration. When the CPU is the bottleneck,
 * established connections and admitted logins are therefore served first. Second, each login in progress occupies one
 * of a fixed number of slots. This bounds the load when the bottleneck is elsewhere, such as in key derivation or the
 * replicated log. A slot {@linkplain HandshakeSlotTimeout expires} if the node waits too long for the client, so slow clients
 * cannot occupy all slots.
 *
 * <p>Of the admissions, reserved networks and the Jitsi focus get half, addresses that have just lost a resumable session on this node and web
 * clients that have completed TLS a third, and all others a sixth. A refused client that begins with TLS gets a TCP reset, so that it does not
 * report a TLS error.
 */
public final class ConcurrentHandshakeLimiter {
    public static final LimitedResource HANDSHAKES = LimitedResource.count(
            "handshakes",
            "logins in progress",
            "spread the clients over more nodes or processors; refused clients retry");

    private static final long SWEEP_MILLIS = 50;

    /**
     * The repeating order in which the queues of waiting logins get the first claim on a free slot. Higher priorities
     * appear more often, but every priority appears, so that none can starve.
     */
    private static final List<HandshakePriority> ROTATION = List.of(
            HandshakePriority.RESERVED,
            HandshakePriority.RETURNING,
            HandshakePriority.RESERVED,
            HandshakePriority.RETURNING,
            HandshakePriority.RESERVED,
            HandshakePriority.NEW);

    private final HandshakeLimits limits;
    private final Predicate<InetAddress> reserved;
    private final LongSupplier nanos;
    private final PendingConnections pending;
    private final ResumingClientAddresses returning;
    private final Counter refused;
    private final Timer loginDuration;

    private final Object lock = new Object();
    private final Map<HandshakePriority, HandshakeQueue> queues = new EnumMap<>(HandshakePriority.class);

    private final HandshakeSlotTimeout lease;

    /**
     * The logins in progress that are waiting for input from their client, oldest first. Each occupies one of the
     * limited slots for concurrent logins. If its client is too slow, the slot is given to a queued login.
     */
    private final Set<LoginHandshakePermit> leased = new LinkedHashSet<>();

    /**
     * The number of admitted logins that are waiting for the node's own work, such as a key derivation, rather than for
     * their client. Their slots do not expire.
     */
    private int working;

    /**
     * The number of logins admitted during the current iteration of their event loops. It is limited so that new logins
     * cannot delay the traffic of established connections.
     */
    private int starting;

    private @Nullable SlowStart slowStart;
    private int queued;
    private int rotation;
    private boolean sweeping;
    private volatile Consumer<ConnectionPeer> observer = peer -> {};

    /** @param reserved whether an address belongs to an operator or to infrastructure; must not block */
    public ConcurrentHandshakeLimiter(
            HandshakeLimits limits, Predicate<InetAddress> reserved, LongSupplier nanos, MeterRegistry registry) {
        this.limits = limits;
        this.reserved = reserved;
        this.nanos = nanos;
        this.lease = new HandshakeSlotTimeout(nanos.getAsLong());
        this.pending = new PendingConnections(limits.pending(), nanos, registry);
        this.returning = new ResumingClientAddresses(limits.pending(), nanos);
        for (HandshakePriority preference : HandshakePriority.values()) {
            queues.put(preference, new HandshakeQueue(limits.queued()));
        }
        this.loginDuration = LatencyHistogram.timer("xmpp.login.duration", registry);
        this.refused =
                ResourceBudget.observe(HANDSHAKES, this::used, () -> (long) limits.slots() + limits.queued(), registry);
    }

    /**
     * Returns an instance that lets every login start at once. It is for ports that are not subject to a node's limit
     * on concurrent logins.
     */
    public static ConcurrentHandshakeLimiter unlimited() {
        int many = Integer.MAX_VALUE;
        return new ConcurrentHandshakeLimiter(
                new HandshakeLimits(many, many, 0, many),
                address -> false,
                System::nanoTime,
                new SimpleMeterRegistry());
    }

    /** Returns the limiter for this node's connections that have no session yet. */
    public PendingConnections pending() {
        return pending;
    }

    /**
     * Registers a listener that receives the client of each login handshake. It runs on event loops and must not block.
     */
    public void observe(Consumer<ConnectionPeer> listener) {
        observer = listener;
    }

    /**
     * Begins the {@link SlowStart} of this node. Only the first call has an effect.
     *
     * @param othersCanServe whether refused clients can use other nodes, without which there is no limit; must not block
     */
    public void startSlowly(BooleanSupplier othersCanServe) {
        synchronized (lock) {
            if (slowStart == null) {
                slowStart = new SlowStart(nanos.getAsLong(), limits.initialLogins(), othersCanServe);
            }
        }
    }

    public boolean isReserved(ConnectionPeer peer) {
        return peer.isIn(reserved);
    }

    /**
     * Gives logins from this address priority for a while. Call this when a resumable session from the address has lost
     * its connection, because its client is likely to reconnect.
     */
    public void expectReturn(InetSocketAddress peer) {
        returning.add(IpRateLimitKey.of(peer));
    }

    /**
     * Returns whether a login from this peer would currently be refused because its queue is full, and counts the
     * refusal if so. A transport can thus refuse a connection before it allocates anything for it.
     */
    public boolean refuses(ConnectionPeer peer, boolean tlsCompleted) {
        return refuses(peer, tlsCompleted, 0);
    }

    /**
     * Returns whether a login from this peer would currently be refused because its queue is full, and counts the
     * refusal if so.
     *
     * @param ahead the number of connections that were accepted earlier but are not queued yet; they are counted as if
     *     they were already in the queue for new logins
     */
    public boolean refuses(ConnectionPeer peer, boolean tlsCompleted, int ahead) {
        synchronized (lock) {
            if (queued == 0) {
                return false;
            }
        }
        String address = IpRateLimitKey.of(peer.client());
        HandshakePriority preference = preference(peer, address, tlsCompleted);
        synchronized (lock) {
            if (queue(preference).hasRoom(address, preference == HandshakePriority.NEW ? ahead : 0)) {
                return false;
            }
        }
        refused.increment();
        return true;
    }

    /**
     * Requests permission to start a login. The caller must wait for {@link LoginHandshakePermit#admitted} and must call
     * {@link LoginHandshakePermit#finish}.
     *
     * @param loop the connection's event loop, on which this must be called
     * @param tlsCompleted whether the client has completed TLS. Such a login gets priority, because a refusal would
     *     waste the work spent on TLS.
     */
    public LoginHandshakePermit begin(ConnectionPeer peer, ScheduledExecutorService loop, boolean tlsCompleted) {
        observer.accept(peer);
        String address = IpRateLimitKey.of(peer.client());
        LoginHandshakePermit handshake = new LoginHandshakePermit(
                this, address, preference(peer, address, tlsCompleted), loop, nanos.getAsLong());
        boolean admitted;
        synchronized (lock) {
            long now = nanos.getAsLong();
            admitted = queued == 0 && hasSlot(now);
            if (admitted) {
                takeSlot(handshake, now);
            } else if (queue(handshake.preference).hasRoom(address, 0)) {
                enqueue(handshake, now);
                return handshake;
            }
        }
        if (admitted) {
            start(handshake);
        } else {
            refuse(handshake);
        }
        return handshake;
    }

    private HandshakePriority preference(ConnectionPeer peer, String address, boolean tlsCompleted) {
        if (isReserved(peer)) {
            return HandshakePriority.RESERVED;
        }
        return tlsCompleted || returning.contains(address) ? HandshakePriority.RETURNING : HandshakePriority.NEW;
    }

    private HandshakeQueue queue(HandshakePriority preference) {
        return Objects.requireNonNull(queues.get(preference));
    }

    private void enqueue(LoginHandshakePermit handshake, long now) {
        handshake.since = now;
        queue(handshake.preference).add(handshake);
        queued++;
        if (!sweeping) {
            sweeping = true;
            sweepLater(handshake.loop);
        }
    }

    private boolean hasSlot(long now) {
        expireLeases(now);
        int inProgress = leased.size() + working;
        return starting < limits.perTurn()
                && inProgress < limits.slots()
                && (slowStart == null || slowStart.allows(now, inProgress));
    }

    private void expireLeases(long now) {
        for (Iterator<LoginHandshakePermit> oldest = leased.iterator(); oldest.hasNext(); ) {
            if (now - oldest.next().since < lease.nanos(now)) {
                return;
            }
            oldest.remove();
        }
    }

    private void takeSlot(LoginHandshakePermit handshake, long now) {
        handshake.since = now;
        leased.add(handshake);
        starting++;
    }

    private void start(LoginHandshakePermit handshake) {
        // Schedule a task that runs when the current event loop iteration has ended. A task passed to execute() could
        // run too early, whereas a scheduled task runs only after the loop has polled its connections again.
        handshake.loop.schedule(this::turnCompleted, 0, TimeUnit.NANOSECONDS);
        handshake.admitted.complete(true);
    }

    private void refuse(LoginHandshakePermit handshake) {
        refused.increment();
        handshake.admitted.complete(false);
    }

    private void turnCompleted() {
        synchronized (lock) {
            starting--;
        }
        admitWaiting();
    }

    void serverWorks(LoginHandshakePermit handshake, CompletionStage<?> work) {
        synchronized (lock) {
            leased.remove(handshake);
            working++;
        }
        work.whenComplete((result, failure) -> {
            synchronized (lock) {
                working--;
            }
            admitWaiting();
        });
    }

    void succeeded(LoginHandshakePermit handshake) {
        loginDuration.record(nanos.getAsLong() - handshake.requested, TimeUnit.NANOSECONDS);
        synchronized (lock) {
            long now = nanos.getAsLong();
            lease.loginCompleted(now, now - handshake.since);
            if (slowStart != null) {
                slowStart.loginCompleted();
            }
        }
        finish(handshake);
    }

    void finish(LoginHandshakePermit handshake) {
        synchronized (lock) {
            if (queue(handshake.preference).remove(handshake)) {
                queued--;
            }
            if (!leased.remove(handshake)) {
                return;
            }
        }
        admitWaiting();
    }

    private void admitWaiting() {
        for (LoginHandshakePermit next = takeNext(); next != null; next = takeNext()) {
            LoginHandshakePermit handshake = next;
            // The connection's own share is not at hand, but this one has the same payer.
            WorkShare share = new WorkShare(() -> handshake.loop, () -> Principal.unauthenticated(handshake.address));
            onLoop(handshake, () -> share.run(() -> start(handshake)));
        }
    }

    private @Nullable LoginHandshakePermit takeNext() {
        synchronized (lock) {
            if (queued == 0) {
                return null;
            }
            long now = nanos.getAsLong();
            if (!hasSlot(now)) {
                return null;
            }
            rotation = (rotation + 1) % ROTATION.size();
            LoginHandshakePermit next = queue(ROTATION.get(rotation)).oldest();
            for (Iterator<HandshakeQueue> others = queues.values().iterator(); next == null; ) {
                next = others.next().oldest();
            }
            queue(next.preference).remove(next);
            queued--;
            takeSlot(next, now);
            return next;
        }
    }

    private void sweepLater(ScheduledExecutorService loop) {
        loop.schedule(() -> sweep(loop), SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Runs periodically while logins are waiting in the queues. It lets waiting logins start in place of those whose
     * clients are too slow, and refuses the logins that have waited too long.
     */
    private void sweep(ScheduledExecutorService loop) {
        admitWaiting();
        List<LoginHandshakePermit> late = new ArrayList<>();
        synchronized (lock) {
            long deadline = nanos.getAsLong() - HandshakeLimits.MAX_WAIT.toNanos();
            for (HandshakeQueue queue : queues.values()) {
                for (LoginHandshakePermit next = queue.oldest();
                        next != null && next.since - deadline <= 0;
                        next = queue.oldest()) {
                    queue.remove(next);
                    queued--;
                    late.add(next);
                }
            }
            sweeping = queued > 0;
            if (sweeping) {
                sweepLater(loop);
            }
        }
        late.forEach(handshake -> onLoop(handshake, () -> refuse(handshake)));
    }

    private static void onLoop(LoginHandshakePermit handshake, Runnable task) {
        try {
            handshake.loop.execute(task);
        } catch (RejectedExecutionException stopping) {
            // The task can be dropped: the node is stopping, and the event loop closes its connections anyway.
        }
    }

    private long used() {
        synchronized (lock) {
            expireLeases(nanos.getAsLong());
            return (long) leased.size() + working + queued;
        }
    }
}

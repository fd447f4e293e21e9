package org.trestle.feature.muc.commit;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.trestle.base.time.Timers;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;

/**
 * Decides when a room join is processed. Every join must first be admitted by {@link ConcurrentJoinLimiter}. In a large room,
 * it is then delayed briefly so that it is committed together with other joins.
 *
 * <p>A room's queue holds 1,000 joins for 60 s, and the queues take turns, so that a crowd does not delay a small meeting.
 */
public final class JoinScheduler {
    /**
     * The joins of a large room are committed at wall-clock multiples of this period, so that all nodes commit them at
     * the same time. Batching them saves work, because each log entry wakes every node several times.
     */
    private static final int LARGE_ROOM_PERIOD_MILLIS = 100;

    private static final int HUGE_PERIOD_MILLIS = 250;
    private static final int HUGE_OCCUPANTS = 200;

    /**
     * The maximum time for which a committed join still counts against the limit for concurrent joins. Within this
     * time, the join counts until its presence broadcast has been written.
     */
    private static final int RELEASE_MILLIS = 20;

    /**
     * After this time, a join stops counting against the limit for concurrent joins even if it has not finished. An
     * internal error therefore cannot block other joins forever.
     */
    private static final Duration MAX_DURATION = Duration.ofSeconds(30);

    private final RoomStore store;
    private final LogDeliveryQueue deliveries;
    private final Timers timers;
    private final ConcurrentJoinLimiter admission;

    /**
     * Creates the scheduler.
     *
     * @param deliveries the queues that pass the stanzas of rooms to the recipients' event loops
     */
    public JoinScheduler(RoomStore store, LogDeliveryQueue deliveries, Timers timers, MeterRegistry registry) {
        this.store = store;
        this.deliveries = deliveries;
        this.timers = timers;
        this.admission = new ConcurrentJoinLimiter(
                ConcurrentJoinLimiter.Limits.ofThisNode(), this::occupants, timers::nanos, registry);
    }

    private int occupants(BareJid room) {
        return store.at(room).occupants().size();
    }

    /**
     * Queues a join, and later runs either {@code attempt} or {@code refuse} on the sender's event loop. Must be called
     * on that loop.
     *
     * @param completed completed when the join has been committed or has failed. {@code attempt} is responsible for
     *     completing it; if {@code attempt} is never run, this method completes it
     */
    void schedule(
            BareJid room,
            Stanza request,
            ConnectedPeer sender,
            CompletableFuture<Void> completed,
            Runnable attempt,
            Consumer<RoomException> refuse) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Boolean> admitted = admission
                .request(room, sender.priority(), request.footprint(), released)
                .toCompletableFuture();
        Runnable unlessClosed = () -> {
            if (sender.isClosed()) {
                // Skip the join, because the sender's session has ended. If the session were added to the room now,
                // nothing would remove it again.
                completed.complete(null);
            } else {
                attempt.run();
            }
        };
        Consumer<Runnable> proceed = next -> {
            if (admitted.getNow(false)) {
                start(room, sender, completed, released, next, unlessClosed);
            } else {
                refuse.accept(new RoomException(
                        Condition.RESOURCE_CONSTRAINT,
                        "too many clients are joining rooms at the moment; retry later"));
                released.complete(null);
                completed.complete(null);
            }
        };
        if (admitted.isDone()) {
            proceed.accept(attempt);
        } else {
            admitted.thenRun(() -> sender.runLater(() -> proceed.accept(unlessClosed)));
        }
    }

    private void start(
            BareJid room,
            ConnectedPeer sender,
            CompletableFuture<Void> completed,
            CompletableFuture<Void> released,
            Runnable now,
            Runnable later) {
        Timers loopTimers = timers.on(sender.loop());
        Timers.Timer timeout = loopTimers.after(MAX_DURATION, () -> released.complete(null));
        released.thenRun(timeout::cancel);
        LiveRoom live = store.at(room);
        // The joins of a component's addresses follow each other, so a delay would put no two of them into one batch.
        if (!live.isLarge() || sender.isComponent()) {
            completed.thenRun(() -> released.complete(null));
            now.run();
            return;
        }
        // Keep counting this join against the limit for concurrent joins until its presence broadcast has been written.
        // If the event loop falls behind with writing, further joins then have to wait.
        completed.thenRun(() -> deliveries.afterQueued(sender.loop(), RELEASE_MILLIS, () -> released.complete(null)));
        int period = live.occupants().size() < HUGE_OCCUPANTS ? LARGE_ROOM_PERIOD_MILLIS : HUGE_PERIOD_MILLIS;
        loopTimers.after(Duration.ofMillis(period - timers.now().toEpochMilli() % period), later);
    }
}

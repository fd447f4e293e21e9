package org.trestle.xmpp.feature.muc.commit;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.feature.muc.delivery.RoomBatcher;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.RoomException;
import org.trestle.xmpp.feature.muc.store.RoomStore;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * Decides when a join is attempted: after {@link JoinAdmission} has admitted it and, in a large room, together with
 * other joins.
 */
public final class JoinScheduler {
    /**
     * All nodes commit the joins of a large room at the same instants, because each log entry wakes every node several
     * times.
     */
    private static final int LARGE_ROOM_PERIOD_MILLIS = 100;

    private static final int HUGE_PERIOD_MILLIS = 250;
    private static final int HUGE_OCCUPANTS = 200;

    /**
     * The longest time that the task which releases a join's capacity waits in the delivery queue for the next batch.
     */
    private static final int RELEASE_MILLIS = 20;

    /** A join that never finishes because of an internal error must not occupy capacity forever. */
    private static final Duration MAX_DURATION = Duration.ofSeconds(30);

    private final RoomStore store;
    private final RoomBatcher deliveries;
    private final Timers timers;
    private final JoinAdmission admission;

    /** @param deliveries the queues through which rooms' stanzas reach the event loops */
    public JoinScheduler(RoomStore store, RoomBatcher deliveries, Timers timers, MeterRegistry registry) {
        this.store = store;
        this.deliveries = deliveries;
        this.timers = timers;
        this.admission = new JoinAdmission(JoinAdmission.Limits.ofThisNode(), this::occupants, timers::nanos, registry);
    }

    private int occupants(BareJid room) {
        return store.at(room).occupants().size();
    }

    /**
     * Runs {@code attempt} or {@code refuse} on the sender's loop, on which this must be called.
     *
     * @param completed completed by the attempt when the join has been committed or has failed, and by this method if there is no attempt
     */
    void schedule(
            BareJid room,
            Stanza request,
            Endpoint sender,
            CompletableFuture<Void> completed,
            Runnable attempt,
            Consumer<RoomException> refuse) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Boolean> admitted = admission
                .request(room, sender.priority(), request.footprint(), released)
                .toCompletableFuture();
        Runnable unlessClosed = () -> {
            if (sender.isClosed()) {
                completed.complete(
                        null); // The sender has closed, so an occupant that joined now would never be removed.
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
            Endpoint sender,
            CompletableFuture<Void> completed,
            CompletableFuture<Void> released,
            Runnable now,
            Runnable later) {
        Future<?> timeout =
                sender.loop().schedule(() -> released.complete(null), MAX_DURATION.toMillis(), TimeUnit.MILLISECONDS);
        released.thenRun(() -> timeout.cancel(false));
        LiveRoom live = store.at(room);
        if (!live.isLarge()) {
            completed.thenRun(() -> released.complete(null));
            now.run();
            return;
        }
        // The capacity is released only after the join's own presence broadcast has been written, so that a slow event
        // loop slows down further joins.
        completed.thenRun(() -> deliveries.within(sender.loop(), RELEASE_MILLIS, () -> released.complete(null)));
        int period = live.occupants().size() < HUGE_OCCUPANTS ? LARGE_ROOM_PERIOD_MILLIS : HUGE_PERIOD_MILLIS;
        sender.loop().schedule(later, period - timers.now().toEpochMilli() % period, TimeUnit.MILLISECONDS);
    }
}

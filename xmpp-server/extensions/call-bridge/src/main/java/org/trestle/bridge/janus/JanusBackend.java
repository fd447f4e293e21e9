package org.trestle.bridge.janus;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.call.CallMedia;
import org.trestle.bridge.call.HostedCall;
import org.trestle.bridge.call.MediaBackend;
import org.trestle.bridge.janus.api.JanusHandle;
import org.trestle.bridge.janus.api.JanusSession;
import org.trestle.bridge.janus.process.JanusSupervisor;

/**
 * Hosts calls in the Janus media server. When the Janus process fails, all participants are immediately asked to
 * rejoin, and their requests wait until Janus has restarted. Confined to the bridge's event loop.
 */
final class JanusBackend implements MediaBackend, JanusSupervisor.Listener {
    /** The maximum number of participants across all calls. Janus runs two threads per participant. */
    static final int MAX_TOTAL_PARTICIPANTS = 500;

    private static final Logger log = LoggerFactory.getLogger(JanusBackend.class);

    /** A running Janus, with the handle that creates and destroys rooms. */
    record Instance(JanusSession session, JanusHandle control) {}

    final JanusTurnCredentials relays;
    final ScheduledExecutorService loop;
    final LongSupplier nanoTime;

    private final int capacity;
    private final @Nullable MediaBackend fallback;
    private final Set<JanusRoom> rooms = new HashSet<>();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private CompletableFuture<Instance> instance = new CompletableFuture<>();

    /** The backend for new calls while Janus cannot be started. */
    private @Nullable MediaBackend substitute;

    /** Whether the latest attempt to start Janus has failed. */
    private boolean down;

    /** @param fallback hosts the calls while Janus cannot be started; without one, they move to another bridge */
    JanusBackend(
            int capacity,
            @Nullable MediaBackend fallback,
            JanusTurnCredentials relays,
            ScheduledExecutorService loop,
            LongSupplier nanoTime) {
        this.capacity = capacity;
        this.fallback = fallback;
        this.relays = relays;
        this.loop = loop;
        this.nanoTime = nanoTime;
    }

    @Override
    public String mode() {
        return substitute == null ? "janus" : substitute.mode();
    }

    @Override
    public int capacity() {
        return substitute == null ? capacity : substitute.capacity();
    }

    @Override
    public boolean isAvailable() {
        return !down || substitute != null;
    }

    boolean isDown() {
        return down;
    }

    @Override
    public CallMedia open(HostedCall call) {
        if (substitute != null) {
            return substitute.open(call);
        }
        JanusRoom room = new JanusRoom(this, call, capacity);
        rooms.add(room);
        return room;
    }

    @Override
    public void started(JanusSession session) {
        session.attach(UUID.randomUUID().toString(), event -> {}).whenComplete((control, failure) -> {
            if (failure != null) {
                session.close("its VideoRoom plugin is unavailable: " + failure.getMessage());
                failedToStart();
                return;
            }
            substitute = null;
            down = false;
            session.closed().thenRun(this::lost);
            instance.complete(new Instance(session, control));
            ready.complete(null);
        });
    }

    @Override
    public void failedToStart() {
        // Fail the requests that are waiting for Janus, so that they do not accumulate while browsers retry.
        CompletableFuture<Instance> awaited = instance;
        lost();
        awaited.completeExceptionally(new IllegalStateException("Janus is not running"));
        if (fallback == null && !down) {
            log.warn("until Janus starts, this bridge hosts no calls; the cluster moves them to other bridges");
        }
        down = true;
        if (fallback != null && substitute == null) {
            log.warn("until Janus starts, calls use the media mode {}", fallback.mode());
            substitute = fallback;
            ready.complete(null);
        }
    }

    private void lost() {
        instance = new CompletableFuture<>();
        List.copyOf(rooms).forEach(JanusRoom::reset);
    }

    /** Returns a stage that completes when the backend can first host calls. */
    CompletionStage<Void> ready() {
        return ready;
    }

    /**
     * Returns a stage that completes with the running Janus instance. If Janus is down, the stage waits for its next
     * start.
     */
    CompletionStage<Instance> instance() {
        return instance;
    }

    boolean isSaturated() {
        return rooms.stream().mapToInt(JanusRoom::size).sum() >= MAX_TOTAL_PARTICIPANTS;
    }

    void closed(JanusRoom room) {
        rooms.remove(room);
    }
}

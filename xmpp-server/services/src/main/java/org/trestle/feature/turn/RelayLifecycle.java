package org.trestle.feature.turn;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/** Starts, stops and moves this node's relay. Changes run one at a time on threads that may block. */
final class RelayLifecycle {
    private static final Logger log = LoggerFactory.getLogger(RelayLifecycle.class);

    private final TurnService.Dependencies dependencies;
    private final TurnConfig config;
    private final RelayLauncher launcher;
    private final TurnTlsIdentityProvider identity;
    private final Supplier<String> realm;
    private final RelayDrainer drain;

    /** Held while the relay is being changed. It is never acquired on an event loop. */
    private final ReentrantLock lock = new ReentrantLock();

    private final ExecutorService later = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("turn-changes").daemon().factory());
    private volatile LocalTurnSettings state;
    private volatile @Nullable EmbeddedTurnRelay relay;
    private volatile @Nullable String failure;
    private volatile boolean awaitsCluster;
    private volatile boolean hasBegun;
    private final AtomicInteger ended = new AtomicInteger();
    private final AtomicBoolean followQueued = new AtomicBoolean();

    /** @param realm supplies the current realm */
    RelayLifecycle(
            TurnService.Dependencies dependencies,
            RelayLauncher launcher,
            TurnTlsIdentityProvider identity,
            Supplier<String> realm,
            LocalTurnSettings state) {
        this.dependencies = dependencies;
        this.config = dependencies.config();
        this.launcher = launcher;
        this.identity = identity;
        this.realm = realm;
        this.state = state;
        this.drain = new RelayDrainer(dependencies.timers(), dependencies.relays(), () -> later(this::stopDrained));
    }

    /** Queues {@code task} to run after the current change. Thread-safe and non-blocking. */
    void later(Runnable task) {
        try {
            later.execute(task);
        } catch (RejectedExecutionException stopping) {
            log.debug("ignoring a change of the relay because the node is stopping");
        }
    }

    /** An action that starts, stops or reconfigures the relay. */
    @FunctionalInterface
    private interface Step {
        void take() throws ConsoleException;
    }

    private void withLock(Step step) throws ConsoleException {
        lock.lock();
        try {
            step.take();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the running relay, or null. */
    @Nullable
    EmbeddedTurnRelay relay() {
        return relay;
    }

    boolean awaitsCluster() {
        return awaitsCluster;
    }

    /** Returns whether the relay does not run yet, because the node is starting or has had no quorum. */
    boolean isStarting() {
        return enabled() && relay == null && (awaitsCluster || !hasBegun);
    }

    /** Returns why the last start failed, or null. */
    @Nullable
    String failure() {
        return failure;
    }

    /**
     * Returns the number of allocations that have ended since the node started because the relay stopped using an
     * address.
     */
    int ended() {
        return ended.get();
    }

    /** Returns the desired settings. */
    LocalTurnSettings state() {
        return state;
    }

    RelayDrainer draining() {
        return drain;
    }

    boolean enabled() {
        return enabled(state);
    }

    private boolean enabled(LocalTurnSettings now) {
        return now.enabled() == null ? config.enabled() : now.enabled();
    }

    /** Starts the relay at node startup. A port conflict keeps the relay off but affects nothing else. */
    void begin() {
        try {
            if (enabled(state)) {
                withLock(() -> start(state));
            }
        } catch (ConsoleException refused) {
            log.error(
                    "the TURN relay failed to start: {}; XMPP keeps running. {}",
                    refused.getMessage(),
                    refused.category() == ErrorCategory.BUSY ? "The node will retry" : "Run \"turn enable\" to retry");
        } finally {
            hasBegun = true;
        }
    }

    /** Applies the settings in {@code after}. If that fails, the previous settings remain in effect. */
    void change(LocalTurnSettings after) throws ConsoleException {
        withLock(() -> changeTo(after));
    }

    private void changeTo(LocalTurnSettings after) throws ConsoleException {
        LocalTurnSettings before = state;
        if (!Objects.equals(after.certificate(), before.certificate())) {
            identity.load(after);
        }
        if (!after.hasSameAddresses(before)) {
            move(after);
        }
        state = after;
        if (!enabled(after)) {
            return;
        }
        try {
            start(after);
        } catch (ConsoleException refused) {
            state = before;
            identity.renew(before);
            rollBack(before, refused);
            throw refused;
        }
    }

    private void move(LocalTurnSettings after) throws ConsoleException {
        launcher.verify(state, after);
        EmbeddedTurnRelay running = relay;
        if (running == null) {
            return;
        }
        int gone = launcher.move(running, after);
        ended.addAndGet(gone);
        log.info("TURN relay moved to {}; closed {} allocations", running.plan().listenSpecs(), gone);
    }

    /**
     * Restarts the relay with the previous settings after a failed change. Does nothing if those settings disable the
     * relay. If the restart also fails, its exception is added to {@code refused} as a suppressed exception, so the
     * operator still sees the original error.
     */
    private void rollBack(LocalTurnSettings before, ConsoleException refused) {
        if (!enabled(before)) {
            return;
        }
        try {
            start(before);
        } catch (ConsoleException exception) {
            refused.addSuppressed(exception);
        }
    }

    /**
     * Queues a check of the host's addresses. It moves a running relay, and retries a failed start if they have changed.
     * It also starts a relay that has waited for a quorum, or has missed its deadline on a slow host.
     *
     * @param onChange runs if the relay has started or moved
     */
    void followAddresses(Runnable onChange) {
        if (!followQueued.compareAndSet(false, true)) {
            return;
        }
        later(() -> {
            followQueued.set(false);
            RelayAddressPlan before = plan();
            try {
                withLock(this::follow);
            } catch (ConsoleException unusable) {
                log.warn("the TURN relay cannot use the current addresses of this host: {}", unusable.getMessage());
            }
            if (!Objects.equals(before, plan())) {
                onChange.run();
            }
        });
    }

    /** Starts a relay that has waited for a quorum, and returns whether it runs now. May block. */
    boolean startIfAwaitingCluster() {
        if (!awaitsCluster) {
            return false;
        }
        try {
            withLock(this::follow);
        } catch (ConsoleException unusable) {
            log.warn("the TURN relay did not start: {}", unusable.getMessage());
        }
        return relay != null;
    }

    private void follow() throws ConsoleException {
        EmbeddedTurnRelay running = relay;
        if (running != null) {
            ended.addAndGet(launcher.follow(running, state));
        } else if (failure != null
                && enabled()
                && !later.isShutdown()
                && (awaitsCluster || launcher.isRetryDue() || launcher.addressesHaveChanged(state))) {
            start(state);
        }
    }

    /** Returns the plan of the running relay, or null. */
    @Nullable
    RelayAddressPlan plan() {
        EmbeddedTurnRelay running = relay;
        return running == null ? null : running.plan();
    }

    /** Applies a change of the node's certificates or the cluster's realm. */
    void refresh() {
        try {
            withLock(() -> {
                identity.renew(state);
                EmbeddedTurnRelay running = relay;
                if (running != null && !running.realm().equals(realm.get())) {
                    log.info("the realm changed to {}; restarting the relay", realm.get());
                    stop("the realm has changed");
                    start(state);
                }
            });
        } catch (ConsoleException unusable) {
            log.warn("the TURN relay was not reconfigured: {}", unusable.getMessage());
        }
    }

    private void start(LocalTurnSettings now) throws ConsoleException {
        if (relay != null) {
            return;
        }
        // Without the cluster's current keys, the relay would refuse valid credentials, and accept revoked ones.
        if (!dependencies.cluster().hasServed()) {
            awaitsCluster = true;
            failure = dependencies.cluster().isForming()
                    ? "this node waits for its cluster"
                    : "this node has had no quorum since it started";
            return;
        }
        try {
            relay = launcher.relay(now, realm.get(), drain);
            failure = null;
        } catch (ConsoleException refused) {
            failure = String.valueOf(refused.getMessage());
            throw refused;
        } finally {
            awaitsCluster = false;
        }
    }

    private void stop(String reason) throws ConsoleException {
        EmbeddedTurnRelay running = relay;
        if (running != null) {
            relay = null;
            RelayLauncher.await(running.stop(reason));
            log.info("the TURN relay has stopped: {}", reason);
        }
    }

    private void stopDrained() {
        try {
            withLock(() -> {
                if (drain.draining()) {
                    stop("drained");
                }
            });
        } catch (ConsoleException error) {
            log.warn("the TURN relay did not stop gracefully: {}", error.getMessage());
        }
    }

    /** Refuses new allocations, and stops the relay when none are left or after {@code timeout}. */
    void drain(Duration timeout) throws ConsoleException {
        withLock(() -> {
            EmbeddedTurnRelay running = relay;
            if (running == null) {
                return;
            }
            int left = running.quotas().total();
            if (timeout.isZero() || left == 0) {
                drain.begin(running.quotas()::total, Duration.ZERO);
                stop("disabled");
                return;
            }
            log.info("the TURN relay takes no new allocations; {} remain", left);
            drain.begin(running.quotas()::total, timeout);
        });
    }

    /** Starts the relay if it is not running, and accepts new allocations again. */
    void resume() throws ConsoleException {
        withLock(() -> {
            drain.end();
            start(state);
        });
    }

    void restart() throws ConsoleException {
        withLock(() -> {
            stop("restarted");
            drain.end();
            start(state);
        });
    }

    /**
     * Drains the relay at node shutdown: refuses new allocations, and waits up to the configured drain time for the
     * existing ones to end.
     */
    void finish() {
        EmbeddedTurnRelay running = relay;
        if (running == null || config.drain().isZero() || running.quotas().total() == 0) {
            return;
        }
        log.info(
                "waiting up to {} s for {} allocations to end",
                config.drain().toSeconds(),
                running.quotas().total());
        CountDownLatch over = new CountDownLatch(1);
        RelayDrainer waiting = new RelayDrainer(dependencies.timers(), dependencies.relays(), over::countDown);
        drain.begin(running.quotas()::total, config.drain());
        waiting.begin(running.quotas()::total, config.drain());
        try {
            over.await(config.drain().plus(RelayLauncher.TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
        waiting.end();
    }

    /** Stops running queued tasks and interrupts the current one. */
    void shutdownExecutor() {
        later.shutdownNow();
    }

    void close() throws ConsoleException {
        withLock(() -> stop("the node is stopping"));
    }
}

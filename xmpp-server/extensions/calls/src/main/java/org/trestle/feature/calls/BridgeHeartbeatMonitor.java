package org.trestle.feature.calls;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.AvailableCallBridgeStore;

/** Records that a call bridge is unavailable when its heartbeats have stopped. Thread-safe. */
final class BridgeHeartbeatMonitor {
    /** A bridge that sends no heartbeat for this long loses its calls to another bridge. */
    static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(3);

    /** How long a bridge needs to notice that its node is silent, and to send a heartbeat to another one. */
    static final Duration FAILOVER_TIME = Duration.ofMillis(4_500);

    private static final Logger log = LoggerFactory.getLogger(BridgeHeartbeatMonitor.class);

    private final Cluster cluster;
    private final Timers timers;
    private final AvailableCallBridgeStore hosts;

    /** The pending expiry of each bridge that this node watches, by the bridge's domain. Guarded by itself. */
    private final Map<String, Expiry> expiries = new HashMap<>();

    private record Expiry(AvailableCallBridge host, Timers.Timer timer) {}

    BridgeHeartbeatMonitor(Cluster cluster, Timers timers, AvailableCallBridgeStore hosts) {
        this.cluster = cluster;
        this.timers = timers;
        this.hosts = hosts;
    }

    /** Records a heartbeat that this node has received. */
    void received(AvailableCallBridge host) {
        synchronized (expiries) {
            expireAfter(HEARTBEAT_TIMEOUT, host);
            // A bridge can fail together with the node that received its heartbeats, as in the loss of a site. Its
            // second connection would keep it available until that times out.
            for (AvailableCallBridge other : hosts.available()) {
                Expiry pending = expiries.get(other.domain());
                if (!other.domain().equals(host.domain())
                        && isUnwatched(other)
                        && (pending == null || !pending.host().equals(other))) {
                    expireAfter(remainingFailoverTime(other), other);
                }
            }
        }
    }

    /** Returns whether the bridge has lost its connection to the node that received its latest heartbeat. */
    private boolean isUnwatched(AvailableCallBridge host) {
        return cluster.directory().attachments(host.domain()).stream()
                .noneMatch(connection -> connection.node().value().equals(host.node()));
    }

    private Duration remainingFailoverTime(AvailableCallBridge host) {
        Duration silence = cluster.members().all().stream()
                .filter(peer -> peer.id().value().equals(host.node()))
                .flatMap(peer -> Stream.ofNullable(cluster.sinceHeard(peer.id())))
                .findFirst()
                .orElse(Duration.ZERO);
        // After a slow election, the heartbeat of a bridge that has failed over may still be waiting for its commit.
        return Collections.max(List.of(FAILOVER_TIME.minus(silence), Retry.PAUSE));
    }

    private void expireAfter(Duration delay, AvailableCallBridge host) {
        synchronized (expiries) {
            Expiry previous = expiries.put(host.domain(), new Expiry(host, timers.after(delay, () -> expire(host))));
            if (previous != null) {
                previous.timer().cancel();
            }
        }
    }

    private void expire(AvailableCallBridge host) {
        Expiry expired = pending(host);
        boolean recovered = !host.node().equals(cluster.self().value()) && !isUnwatched(host);
        CompletionStage<?> recorded = recovered ? CompletableFuture.completedFuture(null) : hosts.unregister(host);
        recorded.whenComplete((done, failure) -> finish(host, expired, failure));
    }

    private @Nullable Expiry pending(AvailableCallBridge host) {
        synchronized (expiries) {
            return expiries.get(host.domain());
        }
    }

    /** Retries a failed commit, unless a heartbeat has arrived meanwhile. */
    private void finish(AvailableCallBridge host, @Nullable Expiry expired, @Nullable Throwable failure) {
        synchronized (expiries) {
            if (expired != null && expiries.remove(host.domain(), expired) && failure != null && cluster.serving()) {
                log.warn(
                        "cannot record that the call bridge {} sends no heartbeats; will retry: {}",
                        host.domain(),
                        FailureCauses.describe(FailureCauses.cause(failure)));
                expireAfter(Retry.PAUSE, host);
            }
        }
    }

    void close() {
        synchronized (expiries) {
            expiries.values().forEach(expiry -> expiry.timer().cancel());
            expiries.clear();
        }
    }
}

package org.trestle.edge;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.edge.forward.EdgeTurnRelayOperations;
import org.trestle.edge.forward.RevokedLoginCache;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.edge.protocol.EdgeStatusReport.RelayRefusals;
import org.trestle.edge.protocol.EdgeStatusReport.RelayState;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;

/**
 * The TURN relay of an edge. It accepts only credentials derived from the shared keys that the cluster's nodes have
 * sent to the edge. Thread-safe.
 */
final class EdgeTurnRelay implements EdgeTurnRelayOperations, AlternateServers {
    private static final int MAX_REPORTED_REFUSALS = 20;
    private static final int MAX_REPORTED_CHARS = 400;

    private final RelayEventLogger journal = new RelayEventLogger(System::currentTimeMillis);
    private final RevokedLoginCache revokedLogins = new RevokedLoginCache();
    private final SniKeyManager keys;
    private volatile EdgePolicy policy = EdgePolicy.NONE;
    private volatile @Nullable EmbeddedTurnRelay relay;
    private volatile String certificateProblem = "";
    private volatile Supplier<List<Activity>> sightings = List::of;

    EdgeTurnRelay(SniKeyManager keys) {
        this.keys = keys;
    }

    /** @param services the edge's other ports, which must not be reachable through the relay */
    CompletionStage<Void> start(EdgeConfig config, RelayAddressPlan plan, Set<Integer> services) {
        ExternalRelayTrafficTracker observed = new ExternalRelayTrafficTracker(config, () -> {
            EmbeddedTurnRelay running = relay;
            return running == null ? plan : running.plan();
        });
        journal.observe(observed);
        sightings = observed::latest;
        String realm = plan.config().realm();
        return EmbeddedTurnRelay.start(
                        plan,
                        new EmbeddedTurnRelay.Dependencies(
                                realm == null ? TurnConfig.DEFAULT_REALM : realm,
                                () -> policy.credentials(),
                                revokedLogins,
                                this,
                                journal,
                                keys,
                                services,
                                List::of))
                .thenAccept(started -> relay = started);
    }

    @Nullable
    EmbeddedTurnRelay running() {
        return relay;
    }

    CompletionStage<Void> stop() {
        EmbeddedTurnRelay running = relay;
        relay = null;
        return running == null ? CompletableFuture.completedFuture(null) : running.stop("the edge stops");
    }

    void certificateProblem(String problem) {
        certificateProblem = shortened(problem);
    }

    @Override
    public void configure(EdgePolicy next) {
        boolean keysChanged =
                !next.credentials().keys().equals(policy.credentials().keys());
        policy = next;
        if (keysChanged) {
            journal.onCredentialsChanged();
        }
    }

    @Override
    public void endAllocations() {
        EmbeddedTurnRelay running = relay;
        if (running != null) {
            running.endAllocations("the edge was removed from its cluster");
        }
    }

    @Override
    public boolean isRunning() {
        return relay != null;
    }

    @Override
    public RevokedLoginCache revokedLogins() {
        return revokedLogins;
    }

    @Override
    public RelayState state() {
        EmbeddedTurnRelay running = relay;
        if (running == null) {
            return RelayState.STOPPED;
        }
        List<RelayCounters> loops = running.counters();
        Map<String, Long> allocations = new TreeMap<>();
        for (Transport transport : Transport.values()) {
            allocations.put(
                    transport.name().toLowerCase(Locale.ROOT),
                    loops.stream().mapToLong(loop -> loop.get(transport)).sum());
        }
        return new RelayState(
                true,
                allocations,
                loops.stream()
                        .mapToLong(loop -> loop.get(RelayCounters.Count.PACKETS_TO_PEER))
                        .sum(),
                loops.stream()
                        .mapToLong(loop -> loop.get(RelayCounters.Count.PACKETS_TO_CLIENT))
                        .sum(),
                policy.credentials().keys().stream()
                        .filter(TurnRestSharedSecret::valid)
                        .map(TurnRestSharedSecret::epoch)
                        .toList(),
                sightings.get(),
                certificateProblem,
                journal.unresolvedRefusals().stream()
                        .limit(MAX_REPORTED_REFUSALS)
                        .map(EdgeTurnRelay::describe)
                        .toList());
    }

    private static RelayRefusals describe(RejectedRequestSummary<RelayRefusal> refusals) {
        long ageMillis = System.currentTimeMillis() - refusals.last().toEpochMilli();
        return new RelayRefusals(
                new Activity(RelayEventLogger.label(refusals.cause()), refusals.address(), refusals.count(), ageMillis),
                shortened(refusals.detail()));
    }

    static String shortened(String text) {
        return text.length() > MAX_REPORTED_CHARS ? text.substring(0, MAX_REPORTED_CHARS) : text;
    }

    @Override
    public @Nullable CompletionStage<Void> adopt(Channel channel, InetSocketAddress client, InetSocketAddress server) {
        EmbeddedTurnRelay running = relay;
        return running == null
                ? null
                : running.adopt(channel, new RelayServer.AdoptedConnection(false, client, server));
    }

    @Override
    public boolean isDraining() {
        return policy.draining();
    }

    /** Clients are never redirected to another edge, because their credentials are valid only on this one. */
    @Override
    public @Nullable TransportAddress alternateFor(FiveTuple client) {
        return null;
    }

    @Override
    public @Nullable TransportAddress alternateWithCapacity(FiveTuple client) {
        return null;
    }
}

package org.trestle.node.drain;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.Obstacle;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Role;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.time.Timers;
import org.trestle.node.console.Await;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.TurnControl;
import org.trestle.node.xmpp.XmppControl;
import org.trestle.xmpp.session.DrainingNodes;

/**
 * Drains this node before it is stopped: transfers leadership, moves clients and call bridges to other nodes, and redirects new
 * TURN allocations. A restart ends the drain. Methods may block, and must not be called on an event loop.
 */
public final class NodeDrain {
    private static final Logger log = LoggerFactory.getLogger(NodeDrain.class);
    private static final Duration LOOK = Duration.ofSeconds(1);
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** A restarted node clears its draining mark within this time. */
    private static final Duration SOON = Duration.ofSeconds(3);

    /** How long {@code --wait} waits for other nodes to rejoin before it refuses to drain. */
    private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(15);

    private final Parts parts;
    private final DrainingNodes draining;
    private final Others others;
    private volatile @Nullable Subscription serving;
    private volatile boolean on;

    /** The services to drain, and this node's ports. */
    public record Parts(
            Cluster cluster, XmppControl xmpp, TurnControl turn, int componentPort, int sharedPort, Timers timers) {}

    public NodeDrain(Parts parts) {
        this.parts = parts;
        this.draining = new DrainingNodes(parts.cluster().tables());
        this.others = new Others(
                parts.cluster(),
                draining,
                parts.componentPort(),
                parts.sharedPort(),
                () -> !on && parts.cluster().serving() && parts.xmpp().serving().running());
    }

    /** Keeps the replicated draining mark up to date, and clears the one from before a restart. */
    void follow() {
        serving = parts.cluster().onServing(serves -> {
            if (serves) {
                tell();
            }
        });
    }

    private void tell() {
        NodeId self = parts.cluster().self();
        Set<NodeId> members = new HashSet<>();
        parts.cluster().status().peers().forEach(peer -> members.add(peer.id()));
        draining.all().keySet().stream()
                .filter(node -> node.equals(self) ? !on : !members.contains(node))
                .forEach(node -> draining.remove(node).exceptionally(this::later));
        if (on && !draining.contains(self)) {
            draining.add(self, parts.timers().now()).exceptionally(this::later);
        }
    }

    private @Nullable Void later(Throwable failed) {
        log.debug("cannot update this node's draining mark in the cluster; will retry: {}", failed.getMessage());
        parts.timers().after(SOON, () -> {
            if (serving != null && parts.cluster().serving()) {
                tell();
            }
        });
        return null;
    }

    /** Starts draining. {@code wait} is how long the operator is prepared to wait for the drain. */
    void begin(boolean force, Duration wait) throws ConsoleException {
        Cluster cluster = parts.cluster();
        ClusterStatus status = cluster.status();
        if (!on && !force && status.voters() > 1 && obstacle(status) != null) {
            // In a rolling restart, the previous node may be running without having rejoined yet.
            Duration timeout = wait.compareTo(REJOIN_TIMEOUT) < 0 ? wait : REJOIN_TIMEOUT;
            if (!busy(status).isEmpty() && timeout.compareTo(SOON) < 0) {
                timeout = SOON;
            }
            Await.done(until(() -> obstacle(cluster.status()) == null, timeout), timeout.plus(SOON));
        }
        String against = on ? null : obstacle(cluster.status());
        if (against != null && !force) {
            throw new ConsoleException(Obstacle.CONFLICT, against + "; nothing was changed");
        }
        try {
            if (!draining.contains(cluster.self())) {
                Await.everywhere(
                        cluster, draining.add(cluster.self(), parts.timers().now()));
            }
        } catch (ConsoleException alone) {
            if (!force) {
                throw alone;
            }
            log.warn("cannot notify the other nodes that this node is draining: {}", alone.getMessage());
        }
        boolean already = on;
        on = true;
        log.info("this node is draining");
        handOver();
        parts.turn().turnAway(true);
        Await.end(others.look());
        if (!already) {
            parts.xmpp().leave(others);
            keepLooking();
        }
    }

    /** The names of the other nodes that are draining. */
    private List<String> busy(ClusterStatus status) {
        return status.peers().stream()
                .filter(peer -> peer.up() && !peer.id().equals(status.self()) && draining.contains(peer.id()))
                .map(Peer::name)
                .toList();
    }

    /** Why the cluster cannot spare this node, or null if it can. */
    private @Nullable String obstacle(ClusterStatus status) {
        long voters = status.voters();
        if (voters == 1) {
            return "this node is alone, so no other node can take over its clients and calls; \"trestle "
                    + "node drain --force\" drains it anyway";
        }
        List<String> busy = busy(status);
        long left = status.votersUp() - 1 - busy.size();
        long needed = voters / 2 + 1;
        if (left >= needed) {
            return null;
        }
        return (busy.isEmpty()
                        ? "without this node only " + left + " of " + voters + " nodes are up, and a quorum needs "
                                + needed
                        : String.join(", ", busy) + " is already draining, and " + needed + " of " + voters
                                + " nodes must stay up")
                + ": wait until all nodes are up (\"xmpp cluster status\"), or run \"trestle node " + "drain --force\"";
    }

    /** Transfers leadership. If that fails, the other nodes hold an election when this node stops. */
    private void handOver() {
        Cluster cluster = parts.cluster();
        try {
            Await.done(cluster.standAside(true), PATIENCE);
            Await.done(
                    until(() -> !cluster.self().equals(cluster.status().leader()), PATIENCE), PATIENCE.multipliedBy(2));
        } catch (ConsoleException alone) {
            log.warn("leadership transfer failed; this node remains the leader: {}", alone.getMessage());
        }
    }

    private CompletionStage<Void> until(BooleanSupplier wanted, Duration most) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        until(wanted, parts.timers().nanos() + most.toNanos(), done);
        return done;
    }

    private void until(BooleanSupplier wanted, long end, CompletableFuture<Void> done) {
        if (wanted.getAsBoolean() || parts.timers().nanos() - end >= 0) {
            done.complete(null);
        } else {
            parts.timers().after(PAUSE, () -> until(wanted, end, done));
        }
    }

    private void keepLooking() {
        parts.timers().after(LOOK, () -> {
            if (on) {
                others.look().whenComplete((done, failed) -> keepLooking());
            }
        });
    }

    void end() throws ConsoleException {
        on = false;
        parts.xmpp().leave(null);
        parts.turn().turnAway(false);
        Await.done(parts.cluster().standAside(false), PATIENCE);
        Await.everywhere(parts.cluster(), draining.remove(parts.cluster().self()));
        log.info("drain ended; this node accepts clients again");
    }

    /** Returns a stage that completes after the interval between progress checks. */
    CompletionStage<Void> pause() {
        return until(() -> false, PAUSE.multipliedBy(5));
    }

    NodeReport report() throws ConsoleException {
        ClusterStatus status = parts.cluster().status();
        String name = status.peers().stream()
                .filter(peer -> peer.id().equals(status.self()))
                .map(Peer::name)
                .findFirst()
                .orElse(status.self().value());
        Instant since = draining.all().get(status.self());
        Instant now = parts.timers().now();
        return new NodeReport(
                name,
                takes(status.role()),
                on,
                since == null ? null : Duration.between(since, now),
                status.self().equals(status.leader()),
                parts.xmpp().remaining(),
                parts.turn().calls().stream()
                        .map(begin -> Duration.between(begin, now))
                        .toList());
    }

    private String takes(Role role) {
        if (role == Role.NO_QUORUM || role == Role.JOINING) {
            return "refuses logins because it has no quorum; \"xmpp cluster status\" shows what to do";
        }
        List<String> taken = new ArrayList<>();
        boolean xmpp = parts.xmpp().serving().running();
        if (xmpp && parts.xmpp().drainedTo() == null) {
            taken.add("clients");
        }
        if (xmpp) {
            taken.add("call bridges");
        }
        TurnControl.Relaying relay = parts.turn().relaying();
        if (relay.running() && relay.deadline() == null) {
            taken.add("calls");
        }
        return switch (taken.size()) {
            case 3 -> "accepts clients, call bridges and calls";
            case 0 -> "accepts no connections; \"xmpp status\" and \"turn status\" show why";
            default -> "accepts only " + String.join(" and ", taken) + "; \"xmpp status\" and \"turn status\" show why";
        };
    }

    void close() {
        on = false;
        Subscription known = serving;
        if (known != null) {
            known.close();
        }
    }
}

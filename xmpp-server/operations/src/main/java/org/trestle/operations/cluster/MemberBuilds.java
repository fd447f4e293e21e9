package org.trestle.operations.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.shell.BuildInfo;

/** Asks the members for their version and commit. Thread-safe. */
final class MemberBuilds {
    private static final String SUBJECT = "build";

    /** Operators need the status most during a failure, so a member that hangs may delay it only briefly. */
    private static final long TIMEOUT_MILLIS = 200;

    private final Cluster cluster;
    private final BuildInfo own;

    /** The last replies, which stand in for a reply that is late. */
    private final Map<NodeId, BuildInfo> reported = new ConcurrentHashMap<>();

    MemberBuilds(Cluster cluster, BuildInfo own) {
        this.cluster = cluster;
        this.own = own;
        String reply = own.commit() == null ? own.version() : own.version() + "\n" + own.commit();
        cluster.rpc().register(SUBJECT, request -> CompletableFuture.completedFuture(reply.getBytes(UTF_8)));
    }

    /** Returns the builds of this node and of the members that are up and report one. Blocks briefly. */
    Map<NodeId, BuildInfo> query(ClusterStatus status) {
        List<NodeId> others = status.peers().stream()
                .filter(peer -> peer.up() && !peer.id().equals(status.self()))
                .map(ClusterStatus.Peer::id)
                .toList();
        reported.keySet().retainAll(others);
        CompletableFuture.allOf(others.stream().map(this::refresh).toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        Map<NodeId, BuildInfo> builds = new HashMap<>(reported);
        builds.put(status.self(), own);
        return builds;
    }

    private CompletableFuture<?> refresh(NodeId member) {
        return cluster.rpc()
                .call(member, SUBJECT, new byte[0])
                .handle((reply, failure) ->
                        failure == null ? reported.put(member, decode(reply)) : reported.remove(member))
                .toCompletableFuture();
    }

    /** Ignores further lines, which a later version may add. */
    private static BuildInfo decode(byte[] reply) {
        String[] lines = new String(reply, UTF_8).split("\n", -1);
        return new BuildInfo(lines[0], lines.length < 2 || lines[1].isEmpty() ? null : lines[1]);
    }
}

package org.trestle.operations.diagnostics.alarms;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;

/**
 * Caches, for each cluster member, the shell command that starts it, so that an alarm can suggest that command. The
 * members may be installed in different ways, and a member cannot be asked once it is down. Thread-safe.
 */
public final class MemberStartCommandCache {
    private static final RpcMethod<RpcCodec.None, String> RPC =
            new RpcMethod<>("node.start-command", RpcCodec.NONE, RpcCodec.TEXT);

    private final Cluster cluster;
    private final String own;
    private final Map<NodeId, String> commands = new ConcurrentHashMap<>();

    /** The members that have been asked for their start command since they last came up. */
    private final Set<NodeId> asked = ConcurrentHashMap.newKeySet();

    /** @param own the command that starts this node */
    public MemberStartCommandCache(Cluster cluster, String own) {
        this.cluster = cluster;
        this.own = own;
        RPC.serve(cluster.rpc(), _ -> CompletableFuture.completedFuture(own));
    }

    /** Requests the start command from each member that has come up since the last call. Does not block. */
    void refresh(List<Peer> peers) {
        commands.keySet().retainAll(peers.stream().map(Peer::id).toList());
        List<NodeId> up = peers.stream()
                .filter(peer -> peer.up() && !peer.id().equals(cluster.self()))
                .map(Peer::id)
                .toList();
        asked.retainAll(up);
        for (NodeId node : up) {
            if (asked.add(node)) {
                RPC.call(cluster.rpc(), node, RpcCodec.None.VALUE).whenComplete((reply, failed) -> {
                    if (failed == null) {
                        commands.put(node, reply);
                    } else {
                        asked.remove(node);
                    }
                });
            }
        }
    }

    /**
     * Returns the shell command that starts the member. If it is unknown, this node's own start command is returned.
     */
    String of(Peer peer) {
        return commands.getOrDefault(
                peer.id(), own.replaceFirst(" run --.*", " run --config <file>").replaceFirst(" pod .*", " pod <pod>"));
    }
}

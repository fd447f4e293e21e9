package org.trestle.operations.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.shell.BuildInfo;

/** Asks the members for their version and commit. Thread-safe. */
final class MemberBuilds {
    private static final RpcMethod<RpcCodec.None, BuildInfo> RPC =
            new RpcMethod<>("build", RpcCodec.NONE, RpcCodec.TEXT.map(MemberBuilds::encode, MemberBuilds::decode));

    /** Operators need the status most during a failure, so a member that hangs may delay it only briefly. */
    private static final long TIMEOUT_MILLIS = 200;

    private final Cluster cluster;
    private final BuildInfo own;

    /** The last replies, which stand in for a reply that is late. */
    private final Map<NodeId, BuildInfo> reported = new ConcurrentHashMap<>();

    MemberBuilds(Cluster cluster, BuildInfo own) {
        this.cluster = cluster;
        this.own = own;
        RPC.serve(cluster.rpc(), _ -> CompletableFuture.completedFuture(own));
    }

    /** Returns the builds of this node and of the members that are up and report one. Blocks briefly. */
    Map<NodeId, BuildInfo> query(ClusterStatus status) {
        MemberView members = new MemberView(status.self(), status.peers());
        reported.keySet()
                .retainAll(members.all().stream().map(MemberView.Member::id).toList());
        MemberQuery.members(members)
                .only(member -> !member.equals(status.self()))
                .withoutWaitingForDownMembers()
                .ask(member -> refresh(member).orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS))
                .toCompletableFuture()
                .join()
                .answers(missing -> {
                    if (missing.isDown()) {
                        reported.remove(missing.id());
                    }
                });
        Map<NodeId, BuildInfo> builds = new HashMap<>(reported);
        builds.put(status.self(), own);
        return builds;
    }

    /** Returns a copy of the stage, so that a reply is still recorded after the caller's timeout. */
    private CompletableFuture<BuildInfo> refresh(NodeId member) {
        return RPC.call(cluster.rpc(), member, RpcCodec.None.VALUE)
                .whenComplete((build, failure) -> reported.compute(member, (id, earlier) -> build))
                .toCompletableFuture()
                .copy();
    }

    private static String encode(BuildInfo build) {
        return build.commit() == null ? build.version() : build.version() + "\n" + build.commit();
    }

    /** Ignores further lines, which a later version may add. */
    private static BuildInfo decode(String reply) {
        String[] lines = reply.split("\n", -1);
        return new BuildInfo(lines[0], lines.length < 2 || lines[1].isEmpty() ? null : lines[1]);
    }
}

package org.trestle.feature.federation.link;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.feature.federation.policy.DomainPair;

/**
 * Asks the other nodes before this node takes a link over without its owner's replica. A takeover discards all other
 * replicas, so a node that has a better one must take the link instead. Thread-safe.
 */
final class TakeoverPoll {
    private static final RpcMethod<Poll, Boolean> RPC = new RpcMethod<>(
            "federation-takeover",
            new RpcCodec<>(Poll::encode, Poll::decode),
            new RpcCodec<>(
                    objects -> new byte[] {(byte) (objects ? 1 : 0)}, reply -> reply.length == 1 && reply[0] == 1));

    /** See {@link LinkOwnership#overrules}. */
    interface Voter {
        boolean overrules(DomainPair pair, long version, int rank);
    }

    private record Poll(DomainPair pair, long version, int rank) {
        byte[] encode() {
            byte[] key = pair.key().getBytes(StandardCharsets.UTF_8);
            return ByteBuffer.allocate(Long.BYTES + 1 + key.length)
                    .putLong(version)
                    .put((byte) rank)
                    .put(key)
                    .array();
        }

        static Poll decode(byte[] request) {
            ByteBuffer in = ByteBuffer.wrap(request);
            long version = in.getLong();
            int rank = in.get();
            return new Poll(DomainPair.ofKey(StandardCharsets.UTF_8.decode(in).toString()), version, rank);
        }
    }

    private final Cluster cluster;

    TakeoverPoll(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Answers the polls of other nodes on {@code loop}. */
    void serve(Voter voter, Executor loop) {
        RPC.serve(
                cluster.rpc(),
                poll -> CompletableFuture.supplyAsync(
                        () -> voter.overrules(poll.pair(), poll.version(), poll.rank()), loop));
    }

    /** Returns whether any node objects. One that is unreachable or does not know the request does not. Never fails. */
    CompletionStage<Boolean> isOverruled(DomainPair pair, long version, LinkReplica.Rank rank) {
        return MemberQuery.otherServers(cluster.members())
                .withoutWaitingForDownMembers()
                .call(cluster.rpc(), RPC, new Poll(pair, version, rank.code))
                .thenApply(replies -> replies.map(MemberReplies.Answer::value, missing -> false)
                        .contains(true));
    }
}

package org.trestle.feature.federation.link;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.feature.federation.policy.DomainPair;

/**
 * Asks the other nodes before this node takes a link over without its owner's replica. A takeover discards all other
 * replicas, so a node that has a better one must take the link instead. Thread-safe.
 */
final class TakeoverPoll {
    private static final String SUBJECT = "federation-takeover";

    /** See {@link LinkOwnership#overrules}. */
    interface Voter {
        boolean overrules(DomainPair pair, long version, int rank);
    }

    private final Cluster cluster;

    TakeoverPoll(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Answers the polls of other nodes on {@code loop}. */
    void serve(Voter voter, Executor loop) {
        cluster.rpc().register(SUBJECT, request -> CompletableFuture.supplyAsync(() -> answer(voter, request), loop));
    }

    private static byte[] answer(Voter voter, byte[] request) {
        ByteBuffer in = ByteBuffer.wrap(request);
        long version = in.getLong();
        int rank = in.get();
        DomainPair pair = DomainPair.ofKey(StandardCharsets.UTF_8.decode(in).toString());
        return new byte[] {(byte) (voter.overrules(pair, version, rank) ? 1 : 0)};
    }

    /** Returns whether any node objects. One that is unreachable or does not know the request does not. Never fails. */
    CompletionStage<Boolean> isOverruled(DomainPair pair, long version, LinkReplica.Rank rank) {
        byte[] key = pair.key().getBytes(StandardCharsets.UTF_8);
        byte[] request = ByteBuffer.allocate(Long.BYTES + 1 + key.length)
                .putLong(version)
                .put((byte) rank.code)
                .put(key)
                .array();
        return MemberQuery.otherServers(cluster.members())
                .withoutWaitingForDownMembers()
                .call(cluster.rpc(), SUBJECT, request, reply -> reply.length == 1 && reply[0] == 1)
                .thenApply(replies -> replies.map(MemberReplies.Answer::value, missing -> false)
                        .contains(true));
    }
}

package org.trestle.cluster.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.NodeAddress;

/**
 * The result of asking the other initial nodes whether a cluster already exists. A new node may bootstrap a cluster
 * only if all of them have confirmed that they are new too. A node that does not answer may hold the data of a cluster
 * to which this node belonged before it lost its disk.
 *
 * @param member a node that is already in a cluster; null if none reported that
 * @param silent the error for each node that did not answer
 */
record Gathering(@Nullable NodeAddress member, List<String> silent) {
    private static final ByteFormat FORMAT = new ByteFormat(1);

    static byte[] answer(boolean clustered) {
        return FORMAT.write(out -> out.writeBoolean(clustered));
    }

    /** Queries all other nodes concurrently. */
    static CompletionStage<Gathering> ask(List<NodeAddress> others, JoinCredential credential, MemberQueries guests) {
        CompletionStage<Gathering> all = CompletableFuture.completedFuture(new Gathering(null, List.of()));
        for (NodeAddress other : others) {
            CompletionStage<Gathering> one = credential
                    .ask(guests, other, JoinRequests.CLUSTERED, new byte[0])
                    .handle((answer, failure) -> {
                        if (failure != null) {
                            return new Gathering(null, List.of(Failures.words(Failures.cause(failure))));
                        }
                        boolean clustered = FORMAT.read(answer, in -> in.readBoolean());
                        return new Gathering(clustered ? other : null, List.of());
                    });
            all = all.thenCombine(one, Gathering::and);
        }
        return all;
    }

    private Gathering and(Gathering other) {
        List<String> both = new ArrayList<>(silent);
        both.addAll(other.silent);
        return new Gathering(member == null ? other.member : member, both);
    }
}

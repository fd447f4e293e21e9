package org.trestle.cluster.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.VersionedEncoding;

/**
 * The result of asking the other initial nodes whether a cluster already exists. A new node may bootstrap a cluster
 * only if all of them have confirmed that they are new too. A node that does not answer may hold the data of an
 * existing cluster, of which this node was a member until its own disk was lost.
 *
 * <p>Each request carries an HMAC under the shared secret that is bound to the server's certificate, and the authenticated answer names the
 * CA.
 *
 * @param member a node that is already in a cluster; null if none reported that
 * @param unreachable the error for each node that did not answer
 */
record BootstrapDiscovery(@Nullable NodeAddress member, List<String> unreachable) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    static byte[] answer(boolean clustered) {
        return FORMAT.write(out -> out.writeBoolean(clustered));
    }

    /** Queries all other nodes concurrently. */
    static CompletionStage<BootstrapDiscovery> discover(
            List<NodeAddress> others, JoinCredential credential, NonMemberClient client) {
        CompletionStage<BootstrapDiscovery> all =
                CompletableFuture.completedFuture(new BootstrapDiscovery(null, List.of()));
        for (NodeAddress other : others) {
            CompletionStage<BootstrapDiscovery> one = credential
                    .call(client, other, MembershipRequestHandler.CLUSTERED, new byte[0])
                    .handle((answer, failure) -> {
                        if (failure != null) {
                            return new BootstrapDiscovery(
                                    null, List.of(FailureCauses.describe(FailureCauses.cause(failure))));
                        }
                        boolean clustered = FORMAT.read(answer, in -> in.readBoolean());
                        return new BootstrapDiscovery(clustered ? other : null, List.of());
                    });
            all = all.thenCombine(one, BootstrapDiscovery::and);
        }
        return all;
    }

    private BootstrapDiscovery and(BootstrapDiscovery other) {
        List<String> both = new ArrayList<>(unreachable);
        both.addAll(other.unreachable);
        return new BootstrapDiscovery(member == null ? other.member : member, both);
    }
}

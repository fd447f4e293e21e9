package org.trestle.cluster.membership;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;

/**
 * Queries this node's membership status. It connects as a non-member, because members reject requests from nodes that
 * they have removed.
 */
public final class MembershipStatusQuery {
    private final JoinLeaveNodeOperations host;
    private final NonMemberClient client;

    public MembershipStatusQuery(JoinLeaveNodeOperations host, NonMemberClient client) {
        this.host = host;
        this.client = client;
    }

    /** Returns the response of the first member that answers, or null if none does. */
    public CompletionStage<@Nullable MembershipStatus> query() {
        return CompletableFuture.completedFuture(null).thenComposeAsync(now -> queryListedMembers(), host.files());
    }

    /** Blocks while it reads the list of members. */
    private CompletionStage<@Nullable MembershipStatus> queryListedMembers() {
        List<AdmissionProtocol.Member> members = new ArrayList<>();
        try {
            members.addAll(MemberListFile.read(new ClusterDataDirectorySwitcher(host.data()).current));
        } catch (IOException unreadable) {
            return CompletableFuture.failedFuture(unreadable);
        }
        CompletionStage<@Nullable MembershipStatus> answer =
                CompletableFuture.failedFuture(new IOException("no member to ask"));
        for (AdmissionProtocol.Member member : members) {
            if (!member.id().equals(host.self())) {
                answer = answer.exceptionallyCompose(failure -> query(member.cluster(), host.caFingerprint())
                        .<@Nullable MembershipStatus>thenApply(status -> status));
            }
        }
        return answer.exceptionally(nobody -> null);
    }

    /** Asks the node at this address, which must belong to the cluster with this CA. */
    CompletionStage<MembershipStatus> query(NodeAddress member, String caFingerprint) {
        byte[] request = MembershipStatus.request(host.self());
        return client.call(member, caFingerprint, MembershipRequestHandler.STATUS_QUERY, binding -> request)
                .thenApply(MembershipStatus::decode);
    }
}

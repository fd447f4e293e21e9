package org.trestle.cluster.membership;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;

/**
 * Removes members, both failed ones and those that leave voluntarily.
 *
 * <p>Another member carries out the removal, because a leader that removed itself would cause an election and could not learn the result. The
 * last 1,024 removed IDs cannot join again.
 */
final class MemberRemover {
    /** The maximum number of recorded removals. The oldest are dropped first. */
    private static final int MAX_REMOVAL_RECORDS = 64;

    private final JoinLeaveNodeOperations host;
    private final CrashPoint crashes;

    MemberRemover(JoinLeaveNodeOperations host, CrashPoint crashes) {
        this.host = host;
        this.crashes = crashes;
    }

    /**
     * Permanently removes a node from the Raft configuration, the replicated state and the admitted nodes. It can be
     * retried after an interruption at any step.
     */
    CompletionStage<Void> remove(NodeId node, String name) {
        MembershipMetadataTable.Removed removed =
                new MembershipMetadataTable.Removed(node, name, host.timers().now(), host.self());
        Change.Builder change =
                Change.of().delete(MembershipMetadataTable.TABLE, MembershipMetadataTable.joiningKey(node));
        if (MembershipMetadataTable.removed(host.tables(), node) == null) {
            change.put(MembershipMetadataTable.TABLE, MembershipMetadataTable.removedKey(node), removed.encode());
            MembershipMetadataTable.removed(host.tables()).stream()
                    .skip(MAX_REMOVAL_RECORDS - 1L)
                    .forEach(oldest -> change.delete(
                            MembershipMetadataTable.TABLE, MembershipMetadataTable.removedKey(oldest.id())));
        }
        return new MembershipStepRunner(host.files(), crashes, words -> {})
                .then("remove: note", "", () -> host.tables().commit(change.build()))
                .then(
                        "remove: log",
                        "",
                        () -> inConfiguration(node) ? host.log().remove(node) : CompletableFuture.completedFuture(null))
                .then("remove: forget", "", () -> host.forget(node))
                .end();
    }

    /** Returns whether the Raft configuration contains the node. */
    boolean inConfiguration(NodeId node) {
        return host.log().status().members().stream().map(LogStatus.Member::id).anyMatch(node::equals);
    }
}

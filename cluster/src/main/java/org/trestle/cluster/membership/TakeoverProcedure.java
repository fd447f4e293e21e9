package org.trestle.cluster.membership;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.ClusterRow;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.takeover.Takeover;

/**
 * Starts a new cluster from this node's log. This is a forced {@link LeaveProcedure} whose copy of the tables also
 * records the former members, so that the {@link FormerMemberNotifier} fences and invites them.
 *
 * <p>The decisive step is the journal entry. After a crash before it, the node is a member of the old cluster as before.
 * After a crash behind it, the node finishes the takeover when it starts.
 */
final class TakeoverProcedure {
    private static final Logger LOG = LoggerFactory.getLogger(TakeoverProcedure.class);

    /** The fact that marks a journal entry as part of a takeover. */
    private static final String SITE = "takeover-site";

    private final JoinLeaveNodeOperations host;
    private final LeaveProcedure leave;
    private final CrashPoint crashes;
    private final MembershipJournal journal;
    private final ClusterDataDirectorySwitcher directories;

    TakeoverProcedure(JoinLeaveNodeOperations host, LeaveProcedure leave, CrashPoint crashes) {
        this.host = host;
        this.leave = leave;
        this.crashes = crashes;
        this.journal = new MembershipJournal(host.data());
        this.directories = new ClusterDataDirectorySwitcher(host.data());
    }

    /**
     * Runs the takeover. The survivors must already have agreed to wait for it.
     *
     * @param isChoice whether an operator keeps this node's history, in which case {@code site} is the node's name
     */
    CompletionStage<Void> run(String site, boolean isChoice, Consumer<String> progress) {
        List<Peer> members = host.status().peers();
        return new MembershipStepRunner(host.files(), crashes, progress)
                .then(
                        "takeover: read",
                        "reading all data on this node's disk",
                        () -> host.recoverFromLocalLog(progress))
                .work("takeover: export", "preparing the new cluster", () -> export(site, isChoice, members))
                .end()
                .exceptionallyCompose(this::abandon)
                .thenCompose(exported -> new MembershipStepRunner(host.files(), crashes, progress)
                        .work("takeover: commit", "", () -> {
                            journal.write(new MembershipJournal.Entry(
                                    MembershipJournal.Kind.LEAVE, LeaveProcedure.CONFIRMED, Map.of(SITE, site)));
                            LOG.warn(
                                    "{} {} takes over; the old cluster is superseded",
                                    isChoice ? "node" : "site",
                                    site);
                        })
                        .then("takeover: restart", "starting the new cluster", () -> leave.restart(step -> {}))
                        .end()
                        .exceptionallyCompose(failure -> MembershipStepRunner.refuse("the takeover was interrupted: "
                                + FailureCauses.describe(failure)
                                + ". Restart this node, which then finishes it or returns to the old cluster.")));
    }

    private CompletionStage<Void> abandon(Throwable failure) {
        return host.stop()
                .thenComposeAsync(stopped -> host.start(ReplicatedLogFactory.Start.RESUME), host.files())
                .thenCompose(open -> MembershipStepRunner.refuse(
                        "the takeover failed, and nothing was changed: " + FailureCauses.describe(failure)));
    }

    private void export(String site, boolean isChoice, List<Peer> members) throws IOException {
        DurableFiles.deleteTree(directories.left);
        DurableFiles.deleteTree(directories.next);
        List<Row> rows = new ArrayList<>(supersede(host, site, isChoice, members));
        for (String key : List.of(
                MembershipMetadataTable.CLUSTERED, MembershipMetadataTable.TRUST, ClusterRow.PREFERRED_SITE.key())) {
            Row row = host.tables().get(MembershipMetadataTable.TABLE, key);
            if (row != null) {
                rows.add(row);
            }
        }
        new TableExportFile(host.data()).save(rows, host.tables(), host.tableNames(), host.forkRecords());
    }

    /** Creates this node's identity in the new cluster, and returns the rows with which that cluster fences the old one. Blocks. */
    static List<Row> supersede(JoinLeaveNodeOperations host, String site, boolean isChoice, List<Peer> members)
            throws IOException {
        ClusterDataDirectorySwitcher directories = new ClusterDataDirectorySwitcher(host.data());
        ClusterDataDirectorySwitcher.bootstrap(directories.next, host.timers().now(), host.random());
        NodeIdentity old = NodeIdentity.load(directories.current);
        String successor = caFingerprint(NodeIdentity.load(directories.next));
        List<NodeId> discarded = isChoice ? members.stream().map(Peer::id).toList() : List.of();
        Takeover takeover = new Takeover(site, host.timers().now(), successor, discarded);
        byte[] proof = takeover.sign(old);

        // Members of a cluster that an earlier takeover has superseded must stay fenced too.
        List<Row> rows = new ArrayList<>();
        rows.add(RivalClusters.predecessorRow(takeover, old));
        FormerMemberRow.all(host.tables()).forEach(earlier -> rows.add(earlier.row()));
        for (Peer member : members) {
            if (!member.id().equals(old.node())) {
                FormerMemberRow former = new FormerMemberRow(
                        member.id(),
                        member.name(),
                        member.cluster(),
                        member.placement(),
                        caFingerprint(old),
                        proof,
                        InviteToken.create(successor, host.random()),
                        isChoice,
                        !takeover.isRecovery());
                if (former.isInvited()) {
                    rows.add(former.invitationRow());
                }
                rows.add(former.row());
            }
        }
        return rows;
    }

    private static String caFingerprint(NodeIdentity identity) {
        return CertificateFingerprint.of(identity.authorities().get(0));
    }
}

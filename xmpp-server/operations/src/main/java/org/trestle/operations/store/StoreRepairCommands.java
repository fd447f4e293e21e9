package org.trestle.operations.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.SalvageResult;
import org.trestle.store.replica.StoreHealth;
import org.trestle.store.replica.StoreVerification;
import org.trestle.store.sqlite.SalvageBaseline;

/** The commands {@code xmpp store verify} and {@code xmpp store rebuild}. */
final class StoreRepairCommands {

    private static final String ACCEPT_LOSS = "--accept-loss";

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final StoreVerifier verifier;
    private final StoreCommands.UploadVerifier uploads;

    StoreRepairCommands(Cluster cluster, ReplicatedStore store, StoreCommands.UploadVerifier uploads) {
        this.cluster = cluster;
        this.store = store;
        this.uploads = uploads;
        verifier = new StoreVerifier(store);
    }

    Confirmation verify(ConsoleRequest request) throws ConsoleException {
        StoreVerification result = verifier.requireUndamaged(request::progress);
        int damagedFiles = uploads.countDamagedCopies();
        if (!result.differing().isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node's store differs from the copy on " + names(result.differing())
                            + ". A member that the majority contradicts repairs its copy by itself;"
                            + " \"xmpp alarms\" shows whether you must decide which copy to keep");
        }
        if (damagedFiles > 0) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the store is intact, but this node's copies of " + damagedFiles + " uploaded files are damaged."
                            + " The node replaces them from other copies; \"xmpp alarms\" shows if it cannot");
        }
        List<String> lines = new ArrayList<>();
        lines.add("read " + result.records() + " records from this node's store; all checksums are correct");
        if (!result.matching().isEmpty()) {
            lines.add("its digests match the copy on " + names(result.matching()));
        }
        HistoryFork fork = cluster.status().fork();
        if (fork != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node's store is intact (" + result.records() + " records), but cannot be compared with the "
                            + "copy on " + String.join(", ", fork.other().names()) + ": " + fork.summary()
                            + ". \"xmpp cluster status\" shows both, and how to choose one");
        }
        if (store.head() != null) {
            requireOthersChecked(request, result, String.join("; ", lines));
        }
        return new Confirmation(lines);
    }

    /** Fails if a member is damaged or silent. One that is still copying knows that itself, and only causes a warning. */
    private void requireOthersChecked(ConsoleRequest request, StoreVerification result, String checked)
            throws ConsoleException {
        List<String> damaged = new ArrayList<>();
        List<String> silent = new ArrayList<>();
        for (MemberReplicaHealth member : survey()) {
            StoreHealth health = member.health();
            if (member.id().equals(cluster.self()) || result.matching().contains(member.id())) {
                continue;
            }
            if (result.damaged().contains(member.id())
                    || (health != null && !health.isComplete() && health.state() != StoreHealth.State.CATCHING_UP)) {
                damaged.add(member.name());
            } else if (health == null) {
                silent.add(member.name());
            } else {
                request.progress(
                        "WARNING: the copy on " + member.name() + " was not compared (" + member.state() + ")");
            }
        }
        if (!damaged.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the copy on " + String.join(", ", damaged) + " is damaged, and is rebuilt from the other members; "
                            + "\"xmpp store status\" shows the progress. The command " + checked);
        }
        if (!silent.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "the copy on " + String.join(", ", silent)
                            + " was not compared (no answer); repeat the command when "
                            + "\"xmpp cluster status\" shows all nodes up. The command " + checked);
        }
    }

    private String names(Set<NodeId> members) {
        return MemberReplicaHealth.names(cluster, members);
    }

    private List<MemberReplicaHealth> survey() throws ConsoleException {
        return Await.done(MemberReplicaHealth.survey(cluster, store), StoreCommands.SURVEY_TIMEOUT);
    }

    Confirmation rebuild(ConsoleRequest request) throws ConsoleException, IOException {
        if (store.head() == null) {
            return Confirmation.of("the store is empty, so there is nothing to rebuild");
        }
        // An operator must be able to salvage a store while the cluster has no quorum. That deletes no intact copy.
        return cluster.serving() || store.health().isComplete()
                ? DestructiveOperationLock.run(cluster, "xmpp store rebuild", () -> rebuild(request, true))
                : rebuild(request, false);
    }

    private Confirmation rebuild(ConsoleRequest request, boolean isLocked) throws ConsoleException {
        List<MemberReplicaHealth> others = survey().stream()
                .filter(member -> !member.id().equals(cluster.self()))
                .toList();
        boolean complete = store.health().isComplete();
        if (others.stream().anyMatch(MemberReplicaHealth::isComplete)) {
            if (complete) {
                checkReplacement(request, others);
            }
            if (isLocked) {
                DestructiveOperationLock.pin(cluster);
            }
            StoreVerifier.await(store.rebuild());
            return Confirmation.of(
                    "this node copies its store from the other members while it serves; \"xmpp store status\" shows the progress");
        }
        if (complete) {
            throw refusal("this node has the only reachable complete copy of the store");
        }
        if (!request.has(ACCEPT_LOSS)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "no reachable member has a complete copy of the store, and that of this node "
                            + defect(store.health())
                            + ". Start the members that are down, restore a backup, or repeat the command with --accept-loss to continue with the records that are still readable");
        }
        for (MemberReplicaHealth member : others) {
            if (member.health() == null) {
                request.progress("WARNING: " + member.name()
                        + " does not answer, so records that only it has are not collected");
            }
        }
        if (!Await.withoutTimeout(store.salvage())) {
            return Confirmation.of("the store of this node has become complete; nothing was lost");
        }
        if (isLocked) {
            DestructiveOperationLock.pin(cluster);
        }
        SalvageResult result = Await.withoutTimeout(store.acceptLoss());
        return Confirmation.of(
                "this node continues with the records that it and the reachable members could read: "
                        + records(result.kept().archiveRecords(), result.kept().keyedRecords())
                                .describe(),
                describe(result.loss()));
    }

    private static String defect(StoreHealth health) {
        return health.missing() > 0 && health.state() == StoreHealth.State.CATCHING_UP
                ? "lacks up to "
                        + DataLoss.of(health.missing(), "write", "writes").describe()
                : "is unusable (" + Objects.requireNonNullElse(health.problem(), "it has not been verified") + ")";
    }

    private static DataLoss records(long archived, long profile) {
        return DataLoss.of(archived, "archived message", "archived messages")
                .and(profile, "profile record", "profile records");
    }

    private static String describe(SalvageBaseline.@Nullable Loss loss) {
        if (loss == null) {
            return "the number of lost records is unknown; compare \"xmpp store usage\" with \"backup check\" of a recent backup";
        }
        DataLoss lost = records(loss.archiveRecords(), loss.keyedRecords())
                .and(loss.missedWrites(), "write that this node had missed", "writes that this node had missed");
        return lost.isEmpty() ? "no record was lost" : "the loss is at most " + lost.describe();
    }

    /** Refuses to replace a complete copy that other members still need, or that has records which they lack. */
    private void checkReplacement(ConsoleRequest request, List<MemberReplicaHealth> others) throws ConsoleException {
        for (MemberReplicaHealth member : others) {
            if (member.health() != null && !member.isComplete()) {
                throw refusal("the copy on " + member.name() + " is " + member.state()
                        + ". Wait until \"xmpp store status\" shows it as complete");
            }
        }
        StoreHealth health = store.health();
        if (health.freeBytes() - health.usedBytes() < store.limits().reserveBytes()) {
            throw refusal("the old copy is kept until the new one has been verified, and the disk has no room for"
                    + " another " + ByteSizeFormat.format(health.usedBytes()) + ". Free disk space first");
        }
        DataLossGuard.check(
                cluster,
                request,
                () -> DataLoss.of(
                        verifier.compareCounters().surplus(),
                        "record that another member lacks",
                        "records that another member lacks"));
    }

    private static ConsoleException refusal(String reason) {
        return new ConsoleException(ErrorCategory.CONFLICT, reason + ". Nothing was changed");
    }
}

package org.trestle.operations.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.OutboundGate;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.node.ClusterSettings;
import org.trestle.operations.backup.RestoreProgressStore.Progress;
import org.trestle.operations.backup.RestoreProgressStore.Stage;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Creates a new cluster from a backup. The first node loads the replicated state and the others join it; each receives
 * the certificate of one former member. Node identities are not restored, so a former member that comes back is not
 * trusted. The same command continues an interrupted restore. Its methods block.
 */
final class RestoreProcedure {
    static final String AS = "--as";
    static final String DROP_DATA = "--drop-data";
    static final String TRIAL = "--trial";

    /** The validity of the join tokens, long enough to set up the other hosts. */
    private static final Duration TOKEN_LIFETIME = Duration.ofDays(1);

    private final Cluster cluster;
    private final Membership membership;
    private final NodeSettingsAndKeyFiles own;
    private final BackupSections sections;
    private final BackupRules rules;
    private final InstantSource clock;
    private final RestoreProgressStore progress;
    private final Supplier<List<String>> contacts;
    private final LiveOriginalGuard original;

    /** @param contacts describes what this node contacts outside its cluster, according to the present tables */
    RestoreProcedure(
            Cluster cluster,
            Membership membership,
            NodeSettingsAndKeyFiles own,
            BackupCreator snapshots,
            LiveOriginalGuard original,
            Supplier<List<String>> contacts) {
        this.original = original;
        this.contacts = contacts;
        this.sections = snapshots.sections();
        this.rules = snapshots.rules();
        this.clock = snapshots::now;
        this.cluster = cluster;
        this.membership = membership;
        this.own = own;
        this.progress = new RestoreProgressStore(cluster.tables());
    }

    RestoreResult run(ConsoleRequest request, NodeFilesRestorer restorer) throws ConsoleException, IOException {
        boolean joins = request.argumentOrNull(1) != null;
        if (!joins
                && cluster.hasConfiguredPeers()
                && (cluster.isForming() || cluster.status().clustered())) {
            return restoreWithPeers(request, restorer);
        }
        boolean clustered = cluster.status().clustered();
        Progress unfinished = unfinished(joins);
        if (clustered && unfinished == null) {
            throw alreadyInCluster();
        }
        BackupFile file = BackupFile.open(request);
        BackupManifest contents = file.summary().contents();
        Stage reached = unfinished != null && unfinished.backup().equals(contents.id()) ? unfinished.stage() : null;
        if (clustered && reached == null) {
            throw alreadyInCluster();
        }
        BackupManifest.Member former = former(request, contents);
        sections.requireKnown(file, cluster.tables().catalog());
        if (joins) {
            if (!clustered) {
                join(request);
            }
            return restoreFurtherNode(request, file, restorer, former);
        }
        if (reached == null) {
            requireOriginalStopped(request, file);
        }
        // With --force, a node that has not formed its cluster yet discards its progress and starts again.
        return restoreFirstNode(request, file, isForced(request) && !clustered ? null : reached, restorer, former);
    }

    /** Configured peers join by themselves, so the same command serves on each, and the first one loads the data. */
    private RestoreResult restoreWithPeers(ConsoleRequest request, NodeFilesRestorer restorer)
            throws ConsoleException, IOException {
        BackupFile file = BackupFile.open(request);
        BackupManifest contents = file.summary().contents();
        BackupManifest.Member former = former(request, contents);
        sections.requireKnown(file, cluster.tables().catalog());
        boolean formsCluster = cluster.status().awaitsCluster();
        if (formsCluster) {
            requireUnused();
            requireOriginalStopped(request, file);
            Await.membership(membership.initialize(request::progress));
        }
        awaitServing();
        ReadBarrier.require(cluster);
        Progress begun = progress.restore();
        if (begun == null || !begun.backup().equals(contents.id())) {
            requireUnused();
            if (!formsCluster) {
                requireOriginalStopped(request, file);
            }
            return restoreFirstNode(request, file, null, restorer, former);
        }
        if (begun.stage() != Stage.DONE) {
            return restoreFirstNode(request, file, begun.stage(), restorer, former);
        }
        if (progress.hasLocalFiles(cluster.self())) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this backup has already been restored on this node. Use \"backup rollback\" to undo later changes");
        }
        return restoreFurtherNode(request, file, restorer, former);
    }

    /** Unlike a rollback, a restore keeps no lockouts and saves nothing, so no option lets it replace a cluster that is in use. */
    private void requireUnused() throws ConsoleException {
        if (isUsed()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this cluster has users or call bridges, and a backup can be restored only into a new one. Use \"backup rollback\", "
                            + "or stop all nodes and run \"trestle data set-aside\" on each. Nothing was changed");
        }
    }

    /** A trial contacts nothing, and {@link #checkTrial} keeps its node from being restored for real. */
    private void requireOriginalStopped(ConsoleRequest request, BackupFile file) throws ConsoleException {
        if (!request.has(TRIAL) && !progress.isTrial()) {
            original.check(request, file.summary());
        }
    }

    private boolean isUsed() {
        return cluster.tables().image().names().stream().anyMatch(BackupTables::holdsNames);
    }

    private void awaitServing() throws ConsoleException {
        CompletableFuture<Void> serving = new CompletableFuture<>();
        ListenerRegistration listener = cluster.onServing(serves -> {
            if (serves) {
                serving.complete(null);
            }
        });
        try (listener) {
            Await.done(serving, Await.CHANGE_TIMEOUT);
        }
    }

    /** @param reached the stage at which an earlier attempt was interrupted, or null */
    private RestoreResult restoreFirstNode(
            ConsoleRequest request,
            BackupFile file,
            @Nullable Stage reached,
            NodeFilesRestorer restorer,
            BackupManifest.Member former)
            throws ConsoleException, IOException {
        checkTrial(request, reached);
        // The lock keeps the alarm for an unfinished restore off. A standalone node cannot hold it while it forms a
        // cluster.
        DestructiveOperationLock.Operation<RestoreResult> restore =
                () -> loadAndFinish(request, file, reached, restorer, former);
        return cluster.status().clustered()
                ? DestructiveOperationLock.run(cluster, "backup restore", restore)
                : restore.run();
    }

    private RestoreResult loadAndFinish(
            ConsoleRequest request,
            BackupFile file,
            @Nullable Stage reached,
            NodeFilesRestorer restorer,
            BackupManifest.Member former)
            throws ConsoleException, IOException {
        BackupManifest contents = file.summary().contents();
        List<String> missing =
                DestructiveOperationLock.run(cluster, "backup restore", () -> load(request, file, reached));
        List<String> lines = new ArrayList<>();
        lines.add("this node has restored the backup of " + BackupCheckResult.time(contents.createdAt()) + ": "
                + file.summary().describe());
        lines.addAll(file.summary().gaps().describe());
        lines.addAll(RestoredSecrets.describe(cluster.tables()));
        lines.addAll(sections.finishRestore());
        if (contents.clustered() && !cluster.status().clustered()) {
            Await.membership(membership.initialize(request::progress));
        }
        lines.addAll(restoreLocalFiles(request, contents, restorer, former));
        lines.addAll(describeContacts());
        List<String> commands = commands(request, contents, former);
        record(file, Stage.DONE);
        return new RestoreResult(lines, commands, missing);
    }

    private RestoreResult restoreFurtherNode(
            ConsoleRequest request, BackupFile file, NodeFilesRestorer restorer, BackupManifest.Member former)
            throws ConsoleException, IOException {
        List<String> lines = new ArrayList<>();
        lines.add("this node is a member of the restored cluster, which has "
                + cluster.status().voters() + " voting nodes");
        ReadBarrier.require(cluster);
        if (request.has(TRIAL) && !progress.isTrial()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node is a member of a cluster that was restored without " + TRIAL
                            + ", so it is not isolated. Stop its nodes," + " or repeat the command without " + TRIAL);
        }
        List<String> missing = sections.restoreOnJoin(file);
        lines.addAll(restoreLocalFiles(request, file.summary().contents(), restorer, former));
        if (progress.isTrial()) {
            lines.add(OutboundGate.REFUSAL);
        }
        return new RestoreResult(lines, List.of(), missing);
    }

    /**
     * A node does not change between a trial and real use. It would keep the connections that it has, or begin to contact
     * what the data of the trial names.
     */
    private void checkTrial(ConsoleRequest request, @Nullable Stage reached) throws ConsoleException {
        if (request.has(TRIAL) == progress.isTrial() || (progress.isTrial() && reached != null)) {
            return;
        }
        String setAside = "stop the node and run \"trestle data set-aside\". Nothing was changed";
        if (progress.isTrial()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node has the trial of a restore. Add " + TRIAL + " for another trial; to restore for real, "
                            + setAside);
        }
        if (isUsed() || progress.restore() != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "a trial needs a new node, and this one has users, call bridges or a restored backup. Use a spare machine, or "
                            + setAside);
        }
    }

    private List<String> describeContacts() {
        boolean isTrial = progress.isTrial();
        List<String> lines = new ArrayList<>();
        if (isTrial) {
            lines.add(OutboundGate.REFUSAL);
        }
        contacts.get()
                .forEach(each -> lines.add(
                        (isTrial ? "a real restore would contact " : "the restored cluster contacts ") + each));
        return lines;
    }

    /**
     * Returns the progress of a restore that this node has begun but not finished, or null. A node that joins has
     * finished once it has its local files.
     */
    private @Nullable Progress unfinished(boolean joins) {
        Progress restore = progress.restore();
        if (restore == null) {
            return null;
        }
        boolean open = joins
                ? restore.stage() == Stage.DONE && !progress.hasLocalFiles(cluster.self())
                : restore.stage() != Stage.DONE;
        return open ? restore : null;
    }

    private static ConsoleException alreadyInCluster() {
        return new ConsoleException(
                ErrorCategory.CONFLICT,
                "this node is already in a cluster, and a backup can be restored only onto new "
                        + "nodes. Use \"backup rollback\" to roll back a running cluster, or run \"xmpp "
                        + "cluster disable\" to leave the cluster first");
    }

    private static boolean isForced(ConsoleRequest request) {
        return request.has(DROP_DATA) || request.has(DataLossGuard.FORCE);
    }

    private void record(BackupFile file, Stage stage) throws ConsoleException {
        progress.recordRestore(new Progress(file.summary().contents().id(), stage, clock.instant()));
    }

    private List<String> restoreLocalFiles(
            ConsoleRequest request, BackupManifest contents, NodeFilesRestorer restorer, BackupManifest.Member former)
            throws ConsoleException {
        List<String> lines = Stream.concat(
                        Stream.of("it has the certificate and the settings of " + former.name() + " from the backup"),
                        restorer.restore(former).stream())
                .toList();
        progress.recordLocalFiles(cluster.self());
        if (!progress.isTrial()) {
            // The options are shared, so another member can stand in for one that did not respond.
            Stream.concat(Stream.of(former), contents.members().stream())
                    .filter(member -> member.files() != null)
                    .findFirst()
                    .ifPresent(member -> own.compareOptions(request, member));
        }
        return lines;
    }

    /** Returns the former cluster member in the backup that this node replaces. */
    private BackupManifest.Member former(ConsoleRequest request, BackupManifest contents) throws ConsoleException {
        String named = request.option(AS);
        List<BackupManifest.Member> members = contents.members();
        BackupManifest.Member found = named != null
                ? find(members, named)
                : Objects.requireNonNullElseGet(
                        find(members, own.name()),
                        () -> members.stream()
                                .filter(member -> member.address().equals(own.address()))
                                .findFirst()
                                .orElse(members.get(0)));
        if (found == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "the backup has no node " + named + "; it has "
                            + String.join(
                                    ", ",
                                    members.stream()
                                            .map(BackupManifest.Member::name)
                                            .toList()) + ". Nothing was changed");
        }
        return found;
    }

    private static BackupManifest.@Nullable Member find(List<BackupManifest.Member> members, String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /**
     * Loads the backup into this node, and returns the items that are missing.
     *
     * @param reached the stage at which an earlier attempt was interrupted, or null
     */
    private List<String> load(ConsoleRequest request, BackupFile file, @Nullable Stage reached)
            throws ConsoleException, IOException {
        if (reached != Stage.STORED_DATA && !isForced(request)) {
            refuseLoss(file);
        }
        request.progress(reached == null ? "writing the data from the backup" : "continuing the interrupted restore");
        try {
            Set<String> ended = reached == Stage.STORED_DATA ? endedAccounts(file) : Set.of();
            if (reached != Stage.STORED_DATA) {
                if (request.has(TRIAL)) {
                    progress.markTrial();
                }
                progress.reset();
                record(file, Stage.TABLES);
                sections.clear();
                TableRestorer.restore(rules, cluster.tables(), file);
                record(file, Stage.STORED_DATA);
            }
            List<String> missing = sections.restore(file, owner -> !ended.contains(owner));
            TableRestorer.restoreOrder(rules, cluster.tables(), file, 0, sections::inArchiveOrder);
            return missing;
        } catch (ConsoleException failure) {
            throw BackupFile.unfinished("restore", failure);
        }
    }

    /**
     * Returns the accounts of the backup that were deleted after an interrupted restore had loaded them. Their data must
     * not pass to later accounts of the same names.
     */
    private Set<String> endedAccounts(BackupFile file) throws ConsoleException, IOException {
        RollbackPreview changes = RollbackPreview.of(rules, cluster.tables().image(), file, false, account -> false);
        Set<String> ended = new HashSet<>(changes.restoredAccounts());
        ended.addAll(changes.replacedAccounts());
        return ended;
    }

    private void refuseLoss(BackupFile file) throws ConsoleException, IOException {
        RollbackPreview tables = RollbackPreview.of(rules, cluster.tables().image(), file, false, account -> false);
        DataLoss stored = sections.dataOf(null);
        if (tables.losesData() || !stored.isEmpty()) {
            String loss = Stream.of(
                            tables.losesData() ? tables.describe() : "", stored.isEmpty() ? "" : stored.describe())
                    .filter(part -> !part.isEmpty())
                    .collect(Collectors.joining("; "));
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node has data that would be lost: " + loss
                            + ". Nothing was changed; repeat with --force to discard it");
        }
    }

    private void join(ConsoleRequest request) throws ConsoleException {
        String token = request.argumentOrNull(2);
        NodeAddress member;
        try {
            member = NodeAddress.parse(request.argument(1), ClusterSettings.PORT);
        } catch (IllegalArgumentException notAnAddress) {
            throw new ConsoleException(notAnAddress.getMessage() + "; nothing was changed", notAnAddress);
        }
        if (token == null) {
            throw new ConsoleException(
                    "the token is missing; the first node printed it when it was restored, and \"xmpp "
                            + "cluster invite\" on that node prints a new one");
        }
        Await.membership(request, steps -> membership.join(member, token, isForced(request), steps));
    }

    /** Returns the commands to run on the other hosts, one per host. */
    private List<String> commands(ConsoleRequest request, BackupManifest contents, BackupManifest.Member former)
            throws ConsoleException {
        String file = request.argument(0).substring(request.argument(0).lastIndexOf('/') + 1);
        List<String> commands = new ArrayList<>();
        for (BackupManifest.Member member : contents.members()) {
            if (!member.equals(former)) {
                commands.add("trestle backup restore " + file + joinArguments() + " " + AS + " " + member.name()
                        + (progress.isTrial() ? " " + TRIAL : ""));
            }
        }
        return commands;
    }

    private String joinArguments() throws ConsoleException {
        if (cluster.hasConfiguredPeers()) {
            return "";
        }
        Membership.Invitation invitation = Await.appliedEverywhere(cluster, membership.invite(TOKEN_LIFETIME));
        return " " + own.cluster() + " " + invitation.token();
    }
}

package org.trestle.node.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.node.ClusterSettings;
import org.trestle.node.console.Await;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.shell.ConsoleException;

/**
 * Creates a new cluster from a backup. The first node loads the replicated state and the others join it; each receives
 * the certificate of one former member. Node identities are not restored, so a former member that comes back is not
 * trusted. Its methods block.
 */
final class RestoreProcedure {
    static final String AS = "--as";
    static final String DROP_DATA = "--drop-data";

    /** The validity of the join tokens, long enough to set up the other hosts. */
    private static final Duration TOKEN_LIFETIME = Duration.ofDays(1);

    private final Cluster cluster;
    private final Membership membership;
    private final NodeSettingsAndKeyFiles own;
    private final BackupSections sections;

    RestoreProcedure(Cluster cluster, Membership membership, NodeSettingsAndKeyFiles own, BackupSections sections) {
        this.sections = sections;
        this.cluster = cluster;
        this.membership = membership;
        this.own = own;
    }

    RestoreResult run(ConsoleRequest request, NodeFilesRestorer restorer) throws ConsoleException, IOException {
        if (cluster.status().clustered()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node is already in a cluster, and a backup can be restored only onto new "
                            + "nodes. Use \"backup rollback\" to roll back a running cluster, or run \"xmpp "
                            + "cluster disable\" to leave the cluster first");
        }
        BackupFile file = BackupFile.open(request);
        BackupManifest contents = file.summary().contents();
        BackupManifest.Member former = former(request, contents);
        List<String> lines = new ArrayList<>();
        if (request.argumentOrNull(1) != null) {
            join(request);
            lines.add("this node is a member of the restored cluster, which has "
                    + cluster.status().voters() + " voting nodes");
            lines.addAll(restoreLocalFiles(restorer, former));
            return new RestoreResult(lines, List.of());
        }
        load(request, file);
        if (contents.clustered()) {
            Await.membership(membership.initialize(request::progress));
        }
        lines.add("this node has restored the backup of " + BackupCheckResult.time(contents.createdAt()) + ": "
                + file.summary().describe());
        lines.addAll(restoreLocalFiles(restorer, former));
        return new RestoreResult(lines, commands(request, contents, former));
    }

    private List<String> restoreLocalFiles(NodeFilesRestorer restorer, BackupManifest.Member former) {
        return Stream.concat(
                        Stream.of("it has the certificate and the settings of " + former.name() + " from the backup"),
                        restorer.restore(former).stream())
                .toList();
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

    private void load(ConsoleRequest request, BackupFile file) throws ConsoleException, IOException {
        RollbackPreview tally = RollbackProcedure.summarize(cluster.tables().image(), file, false, account -> false);
        if (tally.losesData() && !request.has(DROP_DATA)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node has data that would be lost: " + tally.describe()
                            + ". Nothing was changed; repeat with --drop-data to discard it");
        }
        sections.requireKnown(file);
        if (!sections.withData().isEmpty() && !request.has(DROP_DATA)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node has archives or other stored data that would be lost. Nothing was changed; repeat with --drop-data to discard it");
        }
        request.progress("writing the data from the backup");
        sections.clear();
        RollbackProcedure.apply(cluster, file, false, account -> false, () -> {});
        sections.restore(file, owner -> true);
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
        Await.membership(membership.join(member, token, request.has(DROP_DATA), request::progress));
    }

    /** Returns the commands to run on the other hosts, one per host. */
    private List<String> commands(ConsoleRequest request, BackupManifest contents, BackupManifest.Member former)
            throws ConsoleException {
        String file = request.argument(0).substring(request.argument(0).lastIndexOf('/') + 1);
        List<String> commands = new ArrayList<>();
        for (BackupManifest.Member member : contents.members()) {
            if (!member.equals(former)) {
                String token = Await.appliedEverywhere(cluster, membership.invite(TOKEN_LIFETIME))
                        .token();
                commands.add("trestle backup restore " + file + " " + own.cluster() + " " + token + " " + AS + " "
                        + member.name());
            }
        }
        return commands;
    }
}

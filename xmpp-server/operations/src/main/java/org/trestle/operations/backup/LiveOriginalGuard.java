package org.trestle.operations.backup;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.cluster.node.ClusterSettings;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Refuses a restore while a member of the backup's cluster runs. The copy would have the original's credentials, so it would
 * spend its refresh tokens, take its edges, and federate in its name.
 *
 * <p>A backup does not name its cluster, and new nodes often have the old addresses. A node at a member's address therefore
 * counts if its cluster is older than the backup, and is not the cluster that is being restored.
 * Firewalls usually open the cluster port only to members, so a member whose cluster port is silent also counts if its client
 * port presents its saved certificate.
 */
public record LiveOriginalGuard(Cluster cluster, Probe probe) {
    /** Asks the former members. Its methods block, and return null if no node answers. */
    public interface Probe {
        @Nullable
        ClusterIdentity clusterAt(NodeAddress clusterPort);

        @Nullable
        X509Certificate certificateAt(NodeAddress clientPort, String domain);
    }

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Asks all members at once. Blocks. */
    void check(ConsoleRequest request, BackupSummary backup) throws ConsoleException {
        List<BackupManifest.Member> members = backup.contents().members();
        ExecutorService probes = BoundedExecutors.create("restore-probe", members.size(), members.size());
        List<String> running = new ArrayList<>();
        try {
            List<CompletionStage<Boolean>> answers = members.stream()
                    .<CompletionStage<Boolean>>map(
                            member -> BoundedExecutors.supply(probes, () -> isRunning(member, backup)))
                    .toList();
            for (int i = 0; i < members.size(); i++) {
                if (Await.done(answers.get(i), TIMEOUT)) {
                    running.add(members.get(i).name() + " (" + members.get(i).cluster() + ")");
                }
            }
        } finally {
            probes.shutdown();
        }
        if (!running.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the cluster of this backup still runs on " + String.join(", ", running)
                            + ", and a second one would use its credentials at other services. To test the backup, add "
                            + RestoreProcedure.TRIAL
                            + "; to replace that cluster, stop its nodes first. Nothing was changed");
        }
        request.progress("no former member answers at its address");
    }

    private boolean presentsSavedCertificate(BackupManifest.Member member, List<String> domains) {
        Map<String, byte[]> files = member.files();
        NodeAddress port = NodeAddress.parse(member.client(), 1);
        if (files == null
                || domains.isEmpty()
                || cluster.status().peers().stream()
                        .anyMatch(own -> own.client().equals(port))) {
            return false;
        }
        X509Certificate presented = probe.certificateAt(port, domains.get(0));
        return presented != null && NodeSettingsAndKeyFiles.hasCertificate(files, presented);
    }

    private boolean isRunning(BackupManifest.Member member, BackupSummary backup) {
        ClusterIdentity found = probe.clusterAt(NodeAddress.parse(member.cluster(), ClusterSettings.PORT));
        if (found == null) {
            return presentsSavedCertificate(member, backup.domains());
        }
        ClusterIdentity own = cluster.status().identity();
        return !found.created().isAfter(backup.contents().createdAt())
                && (own == null || !own.id().equals(found.id()));
    }
}

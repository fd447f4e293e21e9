package org.trestle.node.backup;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.StateUsage;
import org.trestle.cluster.state.StateMemory;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;

/**
 * The result of {@code backup check}.
 *
 * @param heap the maximum heap size of a node on this host, in bytes
 */
record BackupCheckResult(BackupSummary summary, long heap) {
    private static final Fields<BackupManifest.Member> MEMBER = Fields.<BackupManifest.Member>of()
            .with("name", Schema.TEXT, BackupManifest.Member::name)
            .with("address", Schema.TEXT, BackupManifest.Member::cluster)
            .with("certificate", Schema.FLAG, member -> member.files() != null);

    static final Fields<BackupCheckResult> FIELDS = Fields.<BackupCheckResult>of()
            .with("usable", Schema.FLAG, BackupCheckResult::fits)
            .with("Backup of", "domains", Schema.list(Schema.TEXT), checked -> checked.summary.domains())
            .with("Made", "made", Schema.TEXT, checked -> checked.createdAt())
            .with("version", Schema.TEXT, checked -> checked.contents().version())
            .with("Holds", "holds", Schema.TEXT, checked -> checked.summary.describe())
            .with("counts", Schema.map(Schema.NUMBER), checked -> checked.counts())
            .with("Nodes", "nodeNames", Schema.column(Schema.TEXT), BackupCheckResult::nodes)
            .with("nodes", Schema.list(MEMBER), checked -> checked.contents().members())
            .optional("Caution", "caution", Schema.TEXT, BackupCheckResult::caution)
            .with("Result", "result", Schema.TEXT, BackupCheckResult::result)
            .exit(checked -> checked.fits() ? 0 : 1);

    private BackupManifest contents() {
        return summary.contents();
    }

    private String createdAt() {
        return time(contents().createdAt());
    }

    static String time(Instant instant) {
        return instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private Map<String, Integer> counts() {
        return summary.counts();
    }

    private List<String> nodes() {
        return contents().members().stream()
                .map(member -> member.name() + " (" + member.cluster() + ")"
                        + (member.files() == null ? ", without its certificate: it did not respond" : ""))
                .toList();
    }

    private @Nullable String caution() {
        return contents().caution().isEmpty() ? null : contents().caution();
    }

    private boolean fits() {
        return summary.memory() <= StateMemory.stateLimit(heap);
    }

    private String result() {
        return fits()
                ? "intact; this node can load it"
                : "intact, but it needs " + StateUsage.mebibytes(summary.memory())
                        + " of memory, which exceeds this node's limit; start the node with TRESTLE_JAVA_OPTS=-Xmx"
                        + (StateMemory.heapFor(summary.memory()) >> 20) + "m or more";
    }
}

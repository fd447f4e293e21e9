package org.trestle.operations.backup;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.state.StateHeapEstimator;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The result of {@code backup check}.
 *
 * @param heap the maximum heap size of a node on this host, in bytes
 */
record BackupCheckResult(BackupSummary summary, long heap) {
    private static final OutputFields<BackupManifest.Member> MEMBER =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, BackupManifest.Member::name)
                    .with("address", OutputSchema.TEXT, BackupManifest.Member::cluster)
                    .with("certificate", OutputSchema.FLAG, member -> member.files() != null));

    static final OutputFields<BackupCheckResult> FIELDS = OutputFields.of(fields -> fields.with(
                    "usable", OutputSchema.FLAG, BackupCheckResult::fits)
            .with("Backup of", "domains", OutputSchema.list(OutputSchema.TEXT), checked -> checked.summary.domains())
            .with("Made", "made", OutputSchema.TEXT, checked -> checked.createdAt())
            .with("version", OutputSchema.TEXT, checked -> checked.contents().version())
            .with("Holds", "holds", OutputSchema.TEXT, checked -> checked.summary.describe())
            .with("counts", OutputSchema.map(OutputSchema.NUMBER), checked -> checked.counts())
            .with("Nodes", "nodeNames", OutputSchema.column(OutputSchema.TEXT), BackupCheckResult::nodes)
            .with(
                    "nodes",
                    OutputSchema.list(MEMBER),
                    checked -> checked.contents().members())
            .optional("Caution", "caution", OutputSchema.TEXT, BackupCheckResult::caution)
            .optional(
                    "Missing",
                    "missing",
                    OutputSchema.column(OutputSchema.TEXT),
                    checked -> MissingItems.orNull(checked.summary.missing()))
            .optional(
                    "Lacks",
                    "lacks",
                    OutputSchema.column(OutputSchema.TEXT),
                    checked -> MissingItems.orNull(checked.summary.gaps().describe()))
            .with("Result", "result", OutputSchema.TEXT, BackupCheckResult::result)
            .exit(checked -> checked.fits() ? MissingItems.exitCode(checked.summary.missing()) : 1));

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
        return summary.memory() <= StateHeapEstimator.stateLimit(heap);
    }

    private String result() {
        return fits()
                ? "intact" + (summary.missing().isEmpty() ? "" : ", but incomplete") + "; this node can load it"
                : "intact, but it needs " + ReplicatedStateMemoryUsage.mebibytes(summary.memory())
                        + " of memory, which exceeds this node's limit; start the node with TRESTLE_JAVA_OPTS=-Xmx"
                        + (StateHeapEstimator.heapFor(summary.memory()) >> 20) + "m or more";
    }
}

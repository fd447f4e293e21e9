package org.trestle.node.backup;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.StateUse;
import org.trestle.cluster.state.Memory;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;

/**
 * The result of {@code backup check}.
 *
 * @param heap the maximum heap size of a node on this host, in bytes
 */
record Checked(Summary summary, long heap) {
    private static final Fields<Contents.Member> MEMBER = Fields.<Contents.Member>of()
            .with("name", Schema.TEXT, Contents.Member::name)
            .with("address", Schema.TEXT, Contents.Member::cluster)
            .with("certificate", Schema.FLAG, member -> member.files() != null);

    static final Fields<Checked> FIELDS = Fields.<Checked>of()
            .with("usable", Schema.FLAG, Checked::fits)
            .with("Backup of", "domains", Schema.list(Schema.TEXT), checked -> checked.summary.domains())
            .with("Made", "made", Schema.TEXT, checked -> checked.made())
            .with("version", Schema.TEXT, checked -> checked.contents().version())
            .with("Holds", "holds", Schema.TEXT, checked -> checked.summary.words())
            .with("counts", Schema.map(Schema.NUMBER), checked -> checked.counts())
            .with("Nodes", "nodeNames", Schema.column(Schema.TEXT), Checked::nodes)
            .with("nodes", Schema.list(MEMBER), checked -> checked.contents().members())
            .optional("Caution", "caution", Schema.TEXT, Checked::caution)
            .with("Result", "result", Schema.TEXT, Checked::result)
            .exit(checked -> checked.fits() ? 0 : 1);

    private Contents contents() {
        return summary.contents();
    }

    private String made() {
        return time(contents().made());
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
        return summary.memory() <= Memory.admitted(heap);
    }

    private String result() {
        return fits()
                ? "intact; this node can load it"
                : "intact, but it needs " + StateUse.mebibytes(summary.memory())
                        + " of memory, which exceeds this node's limit; start the node with TRESTLE_JAVA_OPTS=-Xmx"
                        + (Memory.heapFor(summary.memory()) >> 20) + "m or more";
    }
}

package org.trestle.operations.diagnostics.doctor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.FlushTimes;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.query.StringRowJsonCodec;

/** Shows how long the nodes' disks take to flush the Raft log, and warns of a slow one. Thread-safe. */
public final class FlushTimeCheck {
    private static final RpcMethod<RpcCodec.None, List<FlushTimes>> RPC = new RpcMethod<>(
            "flush-times", RpcCodec.NONE, StringRowJsonCodec.listOf(FlushTimeCheck::row, FlushTimeCheck::parse));
    private static final long TIMEOUT_SECONDS = 1;

    /** With such flushes on a majority, every message takes a tenth of a second longer. */
    private static final Duration SLOW_FLUSH = Duration.ofMillis(50);

    private final Cluster cluster;
    private final RpcEndpoint<RpcCodec.None, List<FlushTimes>> query;

    public FlushTimeCheck(Cluster cluster) {
        this.cluster = cluster;
        query = new RpcEndpoint<>(cluster, RPC);
        query.serve(() -> {
            FlushTimes own = cluster.flushTimes();
            return own == null ? List.of() : List.of(own);
        });
    }

    /** Returns a finding for each node that answers, or only for this node if one hangs. Other checks report silent nodes. */
    public List<DiagnosticFinding> ofAllNodes() {
        return query.askServers(RpcCodec.None.VALUE)
                .thenApply(replies -> findings(replies.byName(reportedByOtherChecks -> {})))
                .toCompletableFuture()
                .completeOnTimeout(ofThisNode(cluster), TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    public static List<DiagnosticFinding> ofThisNode(Cluster cluster) {
        FlushTimes own = cluster.flushTimes();
        return own == null ? List.of() : List.of(finding("this node", own));
    }

    static List<DiagnosticFinding> findings(Map<String, List<FlushTimes>> replies) {
        List<DiagnosticFinding> findings = new ArrayList<>();
        replies.forEach((node, times) -> times.forEach(each -> findings.add(finding(node, each))));
        return findings;
    }

    static List<String> row(FlushTimes times) {
        return List.of(
                times.median().toString(),
                times.longest().toString(),
                times.trimmedMean().toString());
    }

    static FlushTimes parse(List<String> row) {
        return new FlushTimes(Duration.parse(row.get(0)), Duration.parse(row.get(1)), Duration.parse(row.get(2)));
    }

    private static DiagnosticFinding finding(String node, FlushTimes times) {
        // The median hides a disk that is slow only at times, or so slow that it has completed few flushes since.
        Duration typical =
                times.median().compareTo(SLOW_FLUSH) < 0 && times.trimmedMean().compareTo(SLOW_FLUSH) >= 0
                        ? times.trimmedMean()
                        : times.median();
        String measured = String.format(
                Locale.ROOT,
                "%s flushes its log in %.1f ms (recently at most %.1f ms)",
                node,
                typical.toNanos() / 1e6,
                times.longest().toNanos() / 1e6);
        return typical.compareTo(SLOW_FLUSH) < 0
                ? DiagnosticFinding.verified(Layer.MACHINE, Set.of(), measured)
                : new DiagnosticFinding(
                        Layer.MACHINE,
                        Set.of(),
                        "a disk is slow: " + measured,
                        "give its data directory a disk that flushes within 10 ms; logins and messages wait for a majority of the disks");
    }
}

package org.trestle.operations.options;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.process.ReloadStateFile;

/**
 * Reports the options on which the members disagree, and those that wait for a restart. Each member reads its configuration file
 * when it is asked, so the comparison shows what is left to edit, and nothing has to be remembered. Thread-safe.
 *
 * <p>The proposed value is the most frequent one that is not the default, so a survivor's options count even when new machines outnumber it.
 * Secrets, and URLs with a path or a password, are compared but not shown.
 */
public final class OptionsCheck implements Subsystem {
    private static final Logger log = LoggerFactory.getLogger(OptionsCheck.class);
    private static final RpcMethod<RpcCodec.None, OptionReport> RPC =
            new RpcMethod<>("options", RpcCodec.NONE, new RpcCodec<>(OptionReport::encode, OptionReport::decode));
    private static final String ALLOW_NEW = "trestle.cluster.allow-new";
    private static final String THIS_NODE = "this node";
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_QUEUED_TASKS = 32;

    private final Cluster cluster;
    private final RpcEndpoint<RpcCodec.None, OptionReport> query;
    private final Path data;
    private final @Nullable Path file;
    private final Options running;
    private final boolean isWitness;
    private final ExecutorService thread = BoundedExecutors.create("options", 1, MAX_QUEUED_TASKS);
    private final AtomicBoolean hasServed = new AtomicBoolean();
    private volatile ListenerRegistration serving = () -> {};

    /**
     * Starts to answer the other members.
     *
     * @param running the options with which this node has started
     */
    public OptionsCheck(Cluster cluster, Path data, @Nullable Path file, Options running, boolean isWitness) {
        this.cluster = cluster;
        this.data = data;
        this.file = file;
        this.running = running;
        this.isWitness = isWitness;
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(_ -> ownReport());
    }

    @Override
    public String name() {
        return "options";
    }

    /** Configured peers join without a command that could show the differences, so they log them. */
    @Override
    public void start() {
        serving = cluster.onServing(serves -> {
            if (serves && cluster.hasConfiguredPeers() && !hasServed.getAndSet(true)) {
                reports()
                        .thenAccept(reports -> OptionComparison.findings(reports.byNode())
                                .forEach(each -> log.warn("{}; {}", each.description(), each.remedy())));
            }
        });
    }

    /** Returns whether a change of this option needs a restart. Only a node that waits for its cluster can create one. */
    public boolean needsRestart(String option) {
        return !option.equals(ALLOW_NEW) || cluster.status().awaitsCluster();
    }

    private CompletableFuture<OptionReport> ownReport() {
        return BoundedExecutors.supply(thread, this::readReport);
    }

    private OptionReport readReport() {
        Options current = running;
        String problem = "";
        try {
            current = ConfigFile.read(file);
        } catch (ConfigurationException invalid) {
            problem = String.valueOf(invalid.getMessage());
        }
        return new OptionReport(
                file == null ? "" : file.toAbsolutePath().toString(),
                problem,
                running.changedIn(current).stream().filter(this::needsRestart).toList(),
                SharedOption.allOf(current, isWitness));
    }

    /** @param silent the members that are down, or have sent no report */
    private record Reports(Map<String, OptionReport> byNode, List<String> silent) {}

    /** Asks the members that are up. This node is last, so that the others' values are proposed to a joining node. */
    private CompletableFuture<Reports> reports() {
        return MemberQuery.members(cluster.members())
                .withoutWaitingForDownMembers()
                .ask(node -> query.call(node, RpcCodec.None.VALUE)
                        .toCompletableFuture()
                        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
                .thenApply(replies -> {
                    Reports reports = new Reports(new LinkedHashMap<>(), new ArrayList<>());
                    replies.answers(missing -> reports.silent().add(missing.name())).stream()
                            .sorted(Comparator.comparing(answer -> answer.id().equals(cluster.self())))
                            .forEach(answer -> reports.byNode().put(answer.name(), answer.value()));
                    return reports;
                })
                .toCompletableFuture();
    }

    @Override
    public List<DiagnosticFinding> findings() {
        Reports reports = reports().join();
        List<DiagnosticFinding> findings = new ArrayList<>(OptionComparison.findings(reports.byNode()));
        reports.byNode().forEach((node, report) -> {
            if (!report.problem().isEmpty()) {
                findings.add(new DiagnosticFinding(
                        Layer.CLUSTER,
                        Set.of(),
                        node + " would not start again with its configuration: " + report.problem(),
                        "correct the file on " + node + ", and verify it with \"trestle config check\" there"));
            } else if (!report.pending().isEmpty()) {
                findings.add(new DiagnosticFinding(
                        Layer.CLUSTER,
                        Set.of(),
                        "a restart of " + node + " is pending, because these options have changed in " + report.file()
                                + ": " + String.join(", ", report.pending()),
                        "run \"trestle node restart\" on " + node));
            }
        });
        if (!reports.silent().isEmpty()) {
            findings.add(DiagnosticFinding.notVerified(
                    Layer.CLUSTER,
                    Set.of(),
                    "the options of " + String.join(", ", reports.silent()) + " were not compared: no answer",
                    "run \"xmpp doctor\" again, or compare the configuration files yourself"));
        }
        findings.addAll(ReloadStateFile.findings(Stream.of(data.resolve("connector.conf"))));
        return findings;
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    /** Shows the findings to the operator who has just joined this node to a cluster. Blocks. */
    public void warnAfterJoin(ConsoleRequest request) {
        warn(request, findings());
    }

    /** Returns this node's shared options for a backup, without secrets. Blocks. */
    public byte[] save() {
        List<SharedOption> configured = readReport().shared().stream()
                .filter(option -> option.source() != SharedOption.Source.DEFAULT)
                .toList();
        return new OptionReport("", "", List.of(), configured).encode();
    }

    /** Shows what this node lacks of the options that a former member has {@linkplain #save saved}. Blocks. */
    public void warnAfterRestore(ConsoleRequest request, String former, byte[] saved) {
        Map<String, OptionReport> reports = new LinkedHashMap<>();
        reports.put("the former " + former, OptionReport.decode(saved));
        reports.put(THIS_NODE, readReport());
        warn(request, OptionComparison.findings(reports, THIS_NODE::equals));
    }

    private static void warn(ConsoleRequest request, List<DiagnosticFinding> findings) {
        findings.forEach(finding -> finding.text().lines().forEach(request::progress));
    }

    @Override
    public void close() {
        serving.close();
        thread.shutdownNow();
    }
}

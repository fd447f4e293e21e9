package org.trestle.operations.diagnostics.support;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code support bundle} command, which collects the information needed to diagnose a fault remotely. It runs every
 * read-only command, so new commands are included automatically. Commands that show secrets are not read-only, and all
 * text also passes through {@link SecretRedactor}.
 */
public final class SupportCommands implements Subsystem {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("support", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final String DOCTOR = "xmpp doctor";
    private static final String FORCE = "--force";
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);

    /** The maximum number of call bridges whose connection is probed. */
    private static final int MAX_PROBES = 3;

    /** The number of commands that run at once. During a fault, many of them only wait for a timeout. */
    private static final int THREADS = 8;

    private static final int MAX_QUEUED_REQUESTS = 16;

    /** The commands that are run on each node separately. */
    private static final List<String> PER_NODE_COMMANDS = List.of(
            "xmpp",
            "xmpp cluster status",
            "xmpp cluster fingerprint",
            "turn",
            "turn status",
            "dns",
            "syslog server list");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final CommandDispatcher commands;
    private final Dependencies dependencies;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> filesQuery;

    /** The collection can wait for a silent node, so it shares no thread with the queries that other commands need. */
    private final ExecutorService collector = BoundedExecutors.create("support-files", 1, MAX_QUEUED_REQUESTS);

    /**
     * The dependencies of the {@code support bundle} command.
     *
     * @param secrets supplies the secrets that the cluster stores in plaintext
     */
    public record Dependencies(
            Cluster cluster,
            ActivityMonitor watch,
            NodeInfoCollector facts,
            Supplier<List<String>> secrets,
            CallBridges callBridges,
            InstantSource clock) {}

    /** @param commands the commands whose output is collected */
    public SupportCommands(CommandDispatcher commands, Dependencies dependencies) {
        this.commands = commands;
        this.dependencies = dependencies;
        this.filesQuery = new RpcEndpoint<>(dependencies.cluster(), RPC);
    }

    @Override
    public String name() {
        return "support";
    }

    public static List<CommandDefinition<SupportCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "support bundle",
                "[<name>] [--force]",
                "writes the diagnostics of all nodes to one file for support, without secrets",
                CommandFileResult.FIELDS,
                SupportCommands::bundle));
    }

    /** Registers the handler for requests from other nodes. */
    @Override
    public void start() {
        filesQuery.serve(rpcRequest -> BoundedExecutors.supply(collector, this::collectLocalFiles));
    }

    /**
     * Collects this node's files for the support bundle. Secrets are redacted before the files are sent to the
     * requesting node, so that no secret leaves this node.
     */
    private List<List<String>> collectLocalFiles() {
        SecretRedactor redaction = new SecretRedactor(dependencies.secrets().get());
        Map<String, String> texts = new LinkedHashMap<>(dependencies.facts().collect());
        PER_NODE_COMMANDS.forEach(words -> texts.put(file(words), CapturingTerminal.run(commands, words)));
        List<List<String>> rows = new ArrayList<>();
        texts.forEach((name, text) -> rows.add(List.of(name, redaction.redact(text))));
        return rows;
    }

    private static String file(String words) {
        return words.replace(' ', '-') + ".txt";
    }

    private CommandFileResult bundle(ConsoleRequest request) throws ConsoleException, IOException {
        String given = request.argumentOrNull(0);
        String name =
                given == null ? "support-" + TIME.format(dependencies.clock().instant()) : given;
        AtomicFileOutputStream file =
                request.terminal().create(name.endsWith(".zip") ? name : name + ".zip", request.has(FORCE));
        request.progress("querying all nodes");
        CompletionStage<MemberReplies<List<List<String>>>> query = queryNodes();
        // The logs come first, because the probes add lines to them.
        Map<String, List<List<String>>> logs = Await.done(dependencies.watch().logs(), QUERY_TIMEOUT);
        request.progress("checking the cluster; this takes a few seconds");
        Map<String, String> outputs = runAll(clusterCommands());
        List<String> silent = new ArrayList<>();
        Map<String, List<List<String>>> answers =
                Await.done(query, QUERY_TIMEOUT.multipliedBy(2)).byName(silent::add);

        Map<String, String> texts = new LinkedHashMap<>();
        answers.forEach((node, rows) -> rows.forEach(row -> texts.put(node + "/" + row.get(0), row.get(1))));
        logs.forEach((node, rows) -> texts.put(node + "/log.txt", log(rows)));
        outputs.forEach((words, output) -> texts.put("cluster/" + file(words), output));
        SupportBundleWriter.write(
                file,
                new SupportBundleWriter.IndexHeader(
                        dependencies.clock().instant(),
                        List.copyOf(answers.keySet()),
                        silent,
                        outputs.getOrDefault(DOCTOR, "")),
                texts,
                new SecretRedactor(dependencies.secrets().get()));
        String place = file.finish();
        List<String> lines = new ArrayList<>();
        lines.add(CommandFileResult.name(place) + " covers " + String.join(", ", answers.keySet())
                + "; start with its index.txt");
        if (!silent.isEmpty()) {
            lines.add("it has no data from " + String.join(", ", silent) + ", which did not respond");
        }
        lines.add("it contains no passwords, secrets or private keys, but it does contain addresses of "
                + "users and hosts");
        return new CommandFileResult(lines, place);
    }

    /** Retries once, because a busy node is slow the first time that it handles this request. */
    private CompletionStage<MemberReplies<List<List<String>>>> queryNodes() {
        return filesQuery.askServers(RpcCodec.None.VALUE).thenCompose(first -> {
            List<String> silent = new ArrayList<>();
            first.byName(silent::add);
            return silent.isEmpty()
                    ? CompletableFuture.completedFuture(first)
                    : filesQuery.askServers(RpcCodec.None.VALUE);
        });
    }

    /** Returns the output of each command, in their order. */
    private Map<String, String> runAll(List<String> selected) throws ConsoleException {
        ExecutorService threads = BoundedExecutors.create("support-bundle", THREADS, selected.size());
        try {
            List<CompletableFuture<String>> running = selected.stream()
                    .map(words -> BoundedExecutors.supply(threads, () -> CapturingTerminal.run(commands, words)))
                    .toList();
            Map<String, String> outputs = new LinkedHashMap<>();
            for (int i = 0; i < selected.size(); i++) {
                outputs.put(selected.get(i), Await.withoutTimeout(running.get(i)));
            }
            return outputs;
        } finally {
            threads.shutdownNow();
        }
    }

    private static String log(List<List<String>> rows) {
        StringBuilder text = new StringBuilder();
        rows.forEach(row -> text.append(String.join(" ", row)).append('\n'));
        return text.toString();
    }

    /** Returns the read-only commands that need no arguments, and a probe for the first few call bridges. */
    private List<String> clusterCommands() {
        List<String> selected = new ArrayList<>(commands.commands().stream()
                .filter(command -> command.permission() == ConsoleCommand.Permission.LOOK
                        && command.usage().arguments().stream().noneMatch(Usage.Parameter::required))
                .map(ConsoleCommand::words)
                .filter(words -> !Set.copyOf(PER_NODE_COMMANDS).contains(words))
                // Skip the syslog commands; the bundle already includes each node's log.
                .filter(words -> !words.startsWith("syslog "))
                .filter(words -> !words.equals("probe turn")) // Skip this alias of "turn probe".
                .toList());
        dependencies.callBridges().list().stream()
                .limit(MAX_PROBES)
                .forEach(bridge -> selected.add("probe callbridge " + bridge.name()));
        return selected;
    }
}
